"""sandbox.py [~CALL|+CALL]... PROGRAM [ARGUMENT...]: runs it under our unit's system call filter.

Unlike the unit, the filter ends the process at a call that it refuses, as a unit without
SystemCallErrorNumber= does. Each ~CALL is refused, too, and each +CALL is allowed. With ~hints,
MADV_WILLNEED succeeds without an effect. The benchmarks use this as well.
"""

from __future__ import annotations

import ctypes
import os
import signal
import struct
import sys

UNIT = os.path.join(os.path.dirname(os.path.realpath(__file__)), "../../packaging/etcd.service")
KILL_PROCESS, RETURN_ZERO, ALLOW = 0x80000000, 0x50000, 0x7FFF0000
IS_EQUAL, MADV_WILLNEED = 4, 3


def command(*refused: str, ignores_read_hints: bool = False) -> list[str]:
    """Returns the words to put before a program."""
    refused += ("hints",) if ignores_read_hints else ()
    return ["/usr/bin/python3", "-IBS", __file__, *(f"~{call}" for call in refused)]


def systemd_groups() -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    members: list[str] = []
    with os.popen("systemd-analyze syscall-filter 2>/dev/null") as listing:
        for line in listing:
            if line.startswith("@"):
                members = groups[line.strip()] = []
            elif line.strip() and "#" not in line:
                members.append(line.strip())
    return groups


def allowed_calls() -> set[str]:
    groups = systemd_groups()

    def expand(names: list[str]) -> set[str]:
        return {call for name in names for call in (expand(groups[name]) if "@" in name else [name])}

    allowed = expand(["@default"])
    with open(UNIT, encoding="utf-8") as unit:
        for key, _, value in (line.strip().partition("=") for line in unit):
            if key == "SystemCallFilter":
                calls = expand(value.removeprefix("~").split())
                allowed = allowed - calls if value.startswith("~") else allowed | calls
    return allowed


def load_filter(default: int, action: int, calls: set[str], condition: bytes = b"") -> None:
    """`condition` is a struct scmp_arg_cmp."""
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(library.seccomp_init(ctypes.c_uint(default)))
    for name in calls:  # The library refuses the names of other architectures.
        number = library.seccomp_syscall_resolve_name(name.encode())
        library.seccomp_rule_add_array(rules, action, number, 1 if condition else 0, condition)
    if library.seccomp_load(rules) != 0:
        sys.exit("the system call filter cannot be loaded")


def main(words: list[str]) -> None:
    allowed = allowed_calls()
    refused: set[str] = set()
    while words[0].startswith(("~", "+")):
        word = words.pop(0)
        (refused if word[0] == "~" else allowed).add(word[1:])
    allowed -= refused
    for ignored_by_python in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored_by_python, signal.SIG_DFL)
    if "hints" in refused:
        third_is_will_need = struct.pack("IIQQ", 2, IS_EQUAL, MADV_WILLNEED, 0)
        load_filter(ALLOW, RETURN_ZERO, {"madvise"}, third_is_will_need)
    load_filter(KILL_PROCESS, ALLOW, allowed)
    os.execvp(words[0], words)


if __name__ == "__main__":
    main(sys.argv[1:])
