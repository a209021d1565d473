"""Tests with random faults, long runs and power cuts. See ../README.md."""
