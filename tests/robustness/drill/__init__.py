"""Runs the real programs through drawn faults, accidents and procedures. See README.md."""
