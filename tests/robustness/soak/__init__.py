"""Runs three members with all features at once, for a long time."""
