"""Violations that are known and not fixed yet. They are counted, but do not fail the test.

`run.py --expected` runs the steps of each, and fails for one that no longer occurs: remove it then. A name must
describe its circumstances, so that it hides no other violation.
"""
import collections

Expected = collections.namedtuple("Expected", "reason steps traits")

EXPECTED = {
    "NO-HARM/ssh-is-lost-without-promises": Expected(
        "leases expire when no controller can log in, and a member has the shell script", "no-ssh repair:no-ssh",
        "shell"),
}
