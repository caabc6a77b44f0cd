"""Compares the released rules of this tree with the release; see CONTRIBUTING.md."""
