"""Lets clusters live through a year, with clocks that leap."""
