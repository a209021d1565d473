"""Hosts, disks, a supervisor and a client for tests of the built programs. See README.md."""
