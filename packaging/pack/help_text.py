"""The commands and flags of the programs, read from the help that their command tables produce."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

# The server's help lists its flags only; these two commands have help texts of their own.
SERVER_COMMANDS = ("gateway", "grpc-proxy")

_TOOL_FLAG = re.compile(r"^  (?:(-\w), |    )(--[\w-]+)(?: (\S+))?  +(\S.*)$")
_SERVER_FLAG = re.compile(r"^  (--[\w-]+) '(.*)'\n((?:    .*\n)+)", re.MULTILINE)


@dataclass(frozen=True)
class Flag:
    name: str  # "--write-out"
    letter: str  # "-w", or empty
    value: str  # the type of a tool's flag, or the default of a server's flag
    help: str


@dataclass(frozen=True)
class Command:
    words: tuple[str, ...]  # ("etcdctl", "member", "add")
    description: str
    usage: list[str]
    flags: list[Flag]


def read_commands(program: Path, *words: str) -> Iterator[Command]:
    """The command that `words` name, then all commands below it."""
    description, _, remainder = run(program, *words, "--help").partition("Usage:\n")
    usage, *blocks = remainder.split("\n\n")
    flags = [flag for block in blocks if block.startswith("Flags:") for flag in tool_flags(block)]
    lines = [line.strip() for line in usage.splitlines() if line.startswith("  ")]
    if not lines:
        raise SystemExit(f"the help of {program.name} {' '.join(words)} has no usage")
    yield Command((program.name, *words), description.strip(), lines, flags)
    lists = [block for block in blocks if re.match(r".*[Cc]ommands:?\n", block)]
    for name in sorted(re.findall(r"^  (\S+)", "\n".join(lists), re.MULTILINE)):
        yield from read_commands(program, *words, name)


def tool_flags(text: str) -> list[Flag]:
    """The flags of a list in cobra's layout, without --help. A line of another form is an error."""
    flags = []
    for line in text.splitlines():
        if not line.startswith("  "):
            continue
        found = _TOOL_FLAG.match(line)
        if found is None:
            raise SystemExit(f"this line of a help text does not describe a flag: {line}")
        flags.append(Flag(found[2], found[1] or "", found[3] or "", found[4]))
    return [flag for flag in flags if flag.name != "--help"]


def server_flags(server: Path) -> dict[str, list[Flag]]:
    """The flags of a member, by the title of their group."""
    groups = re.findall(r"^(\S.*):\n((?:  .*\n)+)", run(server, "--help"), re.MULTILINE)
    return {
        title: [
            Flag(name, "", default, " ".join(text.split()))
            for name, default, text in _SERVER_FLAG.findall(block)
        ]
        for title, block in groups
    }


def run(program: Path, *words: str) -> str:
    """What the program prints. Its environment is empty, so that no ETCD_ variable affects it."""
    done = subprocess.run([program, *words], check=True, capture_output=True, text=True, env={})
    return done.stdout
