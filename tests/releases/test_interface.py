#!/usr/bin/env python3
"""What the releases send and expect, without building them; test_clients.py uses their programs."""
import contextlib
import ctypes
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from controller import Controller  # noqa: E402
from harness import HANG_S, LocalConnection, claim, run_cases, wait_for_text  # noqa: E402

# The releases compute these for policy.conf, and for the same file with "second" instead of "first".
FIRST = {"0.1.0": "7cb3791aa138c07e78ae545c9b19f8b9", "0.2.0": "838aafedb9e303e902f5b6b25e34fbc5"}
SECOND = {"0.1.0": "61de9d01de738250d66bb22d4e2abff8", "0.2.0": "e4b8fafb9a3f6d04eb33a8ad7b65fd35"}


class Hash(ctypes.Structure):
    _fields_ = [("low", ctypes.c_uint64), ("high", ctypes.c_uint64)]


def fetch_digest(daemon: Controller, agent: str = "ephorctl") -> str:
    """Hashes the active policy like 0.2.0. With the source, the result depends on the version of Zstandard."""
    with contextlib.closing(LocalConnection(daemon.socket, HANG_S)) as connection:
        connection.request("GET", "/api/v1/config/policy?consistent=1", headers={"User-Agent": agent})
        policy = connection.getresponse().read()
    function = ctypes.CDLL("libxxhash.so.0").XXH3_128bits
    function.restype = Hash
    value = function(policy, ctypes.c_size_t(len(policy)))
    return f"{value.high:016x}{value.low:016x}"


def test_earlier_digests_are_accepted_unless_they_are_stale(daemon: Controller) -> None:
    daemon.begin()
    first, fetched = daemon.digest(), fetch_digest(daemon)
    daemon.edit("first", "second")
    for version, digest in SECOND.items():
        daemon.post("apply", 409, digest=FIRST[version], replaces=fetched)
        daemon.post("apply", 409, digest=digest, replaces=digest)
        daemon.post("apply", 200, digest=digest, replaces=fetched)
        claim(daemon.digest() != first, "the file was not applied")
        daemon.post("rollback", 409, replaces=fetched)
        daemon.post("rollback", 200, replaces=fetch_digest(daemon))
        claim(daemon.digest() == first, "the policy was not rolled back")
    daemon.edit("r1", "r2")
    daemon.ctl("config", "apply", "--yes", "--no-failures")
    for stale in (first, fetched, *FIRST.values()):
        daemon.post("rollback", 409, replaces=stale)


def test_only_an_earlier_ephorctl_receives_the_earlier_form(daemon: Controller) -> None:
    daemon.begin("0.1.0")
    claim(fetch_digest(daemon) == FIRST["0.1.0"], "the policy differs from the file for 0.1.0")
    claim(fetch_digest(daemon, "curl") not in FIRST.values(), "another client receives no source")
    claim("rack" in daemon.ctl("config", "show"), "this ephorctl receives no labels")
    daemon.edit("first", "second")
    daemon.post("apply", 200, digest=SECOND["0.1.0"], replaces=FIRST["0.1.0"])


def test_an_unknown_release_is_reported(daemon: Controller) -> None:
    daemon.begin("0.2")
    wait_for_text("EPHOR_OLD_EPHORCTL='0.2' is ignored", daemon.log)
    claim(fetch_digest(daemon) == fetch_digest(daemon, "curl"), "it is not ignored")


def test_a_diff_has_the_fields_of_all_releases(daemon: Controller) -> None:
    def expect(path: str, setting: str, **fields: object) -> None:
        changes = daemon.diff(1, "--no-failures")["changes"]
        claim(dict(fields, change="changed", object=path, setting=setting) in changes, changes)

    daemon.begin()
    daemon.edit('"first", "$ADDRESS$" ];', '"$NODE$" ]; fall = 2;')
    expect("checks.echo", "command", old='[ "/bin/echo", "first", "$ADDRESS$" ]', new='[ "/bin/echo", "$NODE$" ]',
           example="node/n1/echo", count=2)
    expect("checks.echo", "fall", old="3", new="2")
    daemon.edit('rack = "r1"', "web = true")
    expect("nodes.n3", "selected_checks", new='[ "echo" ]')
    expect("nodes.n3", "checks", old="[]", new='[ "echo" ]')
    daemon.edit("n3 : {", 'n3 : { parents = [ "n1" ];')
    expect("nodes.n3", "parents", old="[]", new='[ "n1" ]')


def test_the_last_option_and_the_first_parameter_count(daemon: Controller) -> None:
    daemon.begin()
    daemon.ctl("downtime", "n1", "--for", "1h", "--reason", "default", "--for", "2h", "--reason", "own")
    claim([s["reason"] for s in daemon.view("status?consistent=1")["silences"]] == ["own"], "the first reason counts")
    claim(len(daemon.view("journal?count=1&count=9")["lines"]) == 1, "the last parameter counts")


if __name__ == "__main__":
    run_cases(globals(), each=Controller)
