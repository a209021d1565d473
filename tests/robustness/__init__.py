"""Searches for faults that nobody has thought of. See ../README.md."""
