"""make bench-situations: what clients and receivers notice in the situations of table.py."""
