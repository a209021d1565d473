"""Runs the steps of `./dev test`."""
