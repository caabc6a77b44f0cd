"""Runs the parts of the tests for ./quickstart, and counts their results."""
