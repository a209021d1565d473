"""Cuts between members, and clusters that are only slow."""
