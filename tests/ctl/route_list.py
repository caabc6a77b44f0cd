"""The routes that the source of the status process lists."""
import pathlib
import re

FOLDER = pathlib.Path(__file__).resolve().parents[2] / "orchestrator/status/api"


def list_routes():
    """Returns the name in metrics, the path and the way of asking of each."""
    pages, plain, requests = ((FOLDER / name).read_text(encoding="utf-8")
                              for name in ("page_routes.h", "route_list.h", "request_list.h"))
    routes = [(*found, "PAGE") for found in re.findall(r'P\(X, \w+, "(\w+)", "([^"]+)",', pages)]
    routes += re.findall(r'X\(\w+,\s*"(\w+)",\s*"([^"]+)",\s*(\w+),', plain)
    routes += [(*found, "POST") for found in re.findall(r'R\(X, \w+, "(\w+)", "([^"]+)",', requests)]
    rows = pages.count("\n    P(") + plain.count("\n    X(") + requests.count("\n    R(")
    assert len(routes) == rows > 0, "not all routes were understood"
    return routes
