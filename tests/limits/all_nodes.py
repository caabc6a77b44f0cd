"""No single file or source may have as many nodes as a policy, so two sources exceed that limit together."""
import json

from limits.installation import Site, address, nodes


def write_source(site: Site, name: str, count: int) -> str:
    path = site.write(f"{name}.json", json.dumps([{"targets": list(map(address, range(count)))}]), 0o644)
    return f'{name} : {{ type = "file"; path = "{path}"; networks = [ "127.0.0.0/8" ]; max_nodes = {count}; }};'


def exceed(site: Site, limit: int) -> None:
    half = limit // 2
    sources = write_source(site, "a", half) + write_source(site, "b", limit - half)
    site.run(nodes(1) + f"discover : {{ {sources} }};")
    site.await_problem(f"{limit + 1} nodes are too many; at most {limit} are")
