"""Tries the packages and the image on a booted Debian under QEMU. See README.md."""
