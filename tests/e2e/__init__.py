"""Tests that run the built programs. See ../README.md."""
