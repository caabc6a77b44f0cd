#!/usr/bin/env python3
"""A stored format must not change while the version stays, because the package's guard against downgrades compares
versions. Each format has a fingerprint of the source that defines it, without comments and layout."""
import configparser
import hashlib
import os
import re
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import TOP, claim, run_cases  # noqa: E402

STRING = r'"(?:\\.|[^"\\\n])*"'
SQL = rf'(?="CREATE )(?:{STRING}\s*)+'
ENUMS = r"^enum [^;(]*};"


def find(files: str, *patterns: str) -> list[str]:
    """Returns the matches in these files below orchestrator/. Each pattern has to match."""
    text = "".join(path.read_text("utf-8") for path in sorted((TOP / "orchestrator").glob(files)))
    if not files.endswith(".sh"):
        text = re.sub(rf"({STRING})|/\*.*?\*/|//[^\n]*", r"\1", text, flags=re.S)
    found = []
    for pattern in patterns:
        matches = re.findall(pattern, text, re.M | re.S)
        claim(matches, f"{files} has nothing like '{pattern}': update {__file__}")
        found += matches
    return found


def functions(names: str) -> str:
    return rf"^\w[^\n(]*\b(?:{names})\([^;{{]*{{.*?^}}"


def messages(*roots: str) -> list[str]:
    """Returns the numbers and types of all fields that these messages can contain. Their names are not stored."""
    declarations = find("proto/*.proto", r"^(?:message|enum) (\w+ {(?:[^{}]|{[^{}]*})*})")
    bodies = dict(text.split(" ", 1) for text in declarations)
    reached, fields = list(roots), []
    for name in reached:
        found = re.findall(r"(repeated +)?(?:(\w+) +)?\w+ *= *(\d+)", bodies[name])
        for repeated, kind, number in sorted(found, key=lambda field: int(field[2])):
            if kind in bodies and kind not in reached:
                reached.append(kind)
            fields.append(f"{reached.index(name)}.{number}:{repeated}{reached.index(kind) if kind in bodies else kind}")
    return fields


def describe_formats() -> dict[str, list[str]]:
    return {
        "log": [*find("consensus/store/*.[ch]", r"STORE_FORMAT\w* = \d+", SQL,
                      functions(r"checksum|store_checksum_of_\w+")),
                *find("raft/raft.h", r"enum raft_entry_kind {.*?}"), *messages("Fact", "Policy", "Membership")],
        "rules": [*find("core/rules/rules.c", r"define CORE_RULES_MAX \d+"),
                  *sorted(set(find("**/*.[ch]", r"RULES_\w+ = \d+")))],
        "snapshot": [*find("core/state/snapshot*.[ch]", r"VERSION_\w+ = \d+", functions(r"visit_\w+|version_of")),
                     *messages("Snapshot", "StoredSnapshot")],
        "series": find("status/series/series*.[ch]", r"\bFORMAT = \d+", SQL, r"SERIES_BLOCK = \d+",
                       r"series_tiers\[\w+\] = .*?;", functions("pack_float|series_row_pack")),
        "history": find("status/archive/*.c", SQL, r"formats\[\] = .*?^};", functions("from_file")),
        "engine_records": find("consensus/external/records.[ch]", ENUMS,
                               functions("records_put_number|item_append|checksum_of|records_make")),
        "disk_paxos": find("paxos/format.[ch]", ENUMS, r"magic\[16\] = .*?;",
                           functions(r"put|seed_of|seal|paxos_\w+_block|paxos_encode_\w+")),
        "node_state": [*find("../actions/node/memory.c", r"remember\(system, [^)]*",
                             rf"text_format\((?:line|key|name|text|epoch|word|cluster), [^,]*, {STRING}[^,]*"),
                       *find("../actions/scripts/*.sh", rf"\bremember \S+ {STRING}", r"printf \S+ \S+ 1<>")],
        "cluster_files": find("sys/pki/cluster_files.c", r"\bFORMAT = \d+"),
    }


def fingerprint(parts: list[str]) -> str:
    return hashlib.sha256(re.sub(r'[\s"]', "", ";".join(parts)).encode()).hexdigest()[:12]


def test_formats_are_those_of_the_version() -> None:
    version = re.findall(r"AC_INIT\(\[ephor\], \[(.*?)\]", (TOP / "configure.ac").read_text("utf-8"))[0]
    series = re.sub(r"^(\d+\.\d+)\.[1-9].*", r"\1.0", version)
    recorded = configparser.ConfigParser()
    recorded.read(TOP / "tests/releases/formats.ini")
    current = {name: fingerprint(parts) for name, parts in describe_formats().items()}
    lines = "\n".join(f"{name} = {value}" for name, value in current.items())
    claim(series in recorded, f"add this to tests/releases/formats.ini:\n[{series}]\n{lines}")
    changed = [name for name, value in current.items() if value not in recorded[series].get(name, "").split()]
    claim(not changed, f"{', '.join(changed)} changed within version {version}: raise the version in configure.ac.\n"
          f"Only if the stored bytes are the same, append the fingerprint in tests/releases/formats.ini:\n{lines}")


if __name__ == "__main__":
    run_cases(globals())
