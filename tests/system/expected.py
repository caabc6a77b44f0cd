"""Violations that are known and not fixed yet. They are counted, but do not fail the test.

Each has its reason and steps that show it. `run.py --expected` runs those, and fails for an entry that no longer
occurs: remove it then. A name must describe its circumstances, so that it hides no other violation.
"""
EXPECTED = {
}
