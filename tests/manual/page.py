"""The commands of a page, each with the host on which the reader types it."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path
from textwrap import dedent

# Blocks and comments are indented in the steps of a numbered list.
NOT_RUN = r" *<!-- not run: \S[^>]* -->\n"
PROGRAMS = r"^(?:\$ |sudo )*(?:\./|etcd\w* |curl |systemctl |apt|docker |kubectl |helm )"
BLOCK = rf"^(?P<why>{NOT_RUN})? *```(?P<kind>\S*)(?: (?P<host>\S+))?\n(?P<block>.*?)^ *```$"
NAMES_ALL = r"^<!-- names all: (.*) -->$"
RUN_FIRST = r"^<!-- run first: (\S+) up to (.*) -->$"
COMMENT = r"^ *<!-- run on (?P<on>\S+):\s(?P<comment>.*?)-->$"


@dataclass(frozen=True)
class Step:
    page: str
    line: int
    host: str  # names with commas, "all" for the founders at once, "each" for one after the other
    commands: str


def read_steps(page: Path) -> list[Step]:
    """Fails if the page has a block of commands that is neither for a host nor marked."""
    text = page.read_text()
    steps = []
    for name, heading in re.findall(RUN_FIRST, text, re.MULTILINE):
        other = page.parent / name
        earlier = other.read_text()
        end = earlier.count("\n", 0, earlier.index(f"\n{heading}") + 1)
        steps += [one for one in read_steps(other) if one.page != other.name or one.line <= end]
    for match in re.finditer(f"{BLOCK}|{COMMENT}", text, re.MULTILINE | re.DOTALL):
        line = text.count("\n", 0, match.start()) + 1
        if match["on"]:
            steps.append(Step(page.name, line, match["on"], match["comment"]))
        elif match["host"]:
            steps.append(Step(page.name, line, *_commands(match["host"], dedent(match["block"]))))
        elif not match["why"] and re.search(PROGRAMS, dedent(match["block"]), re.MULTILINE):
            raise SystemExit(f"{page}:{line}: name the host, or say why the block is not run")
    return steps


def missing_texts(page: Path, source: Path) -> list[str]:
    """Texts of the C++ sources that a comment <!-- names all: REGEX --> wants on the page.

    The beginning is enough: the rest may be cut off in the source, too.
    """
    text = page.read_text()
    files = [path for path in source.rglob("*.cc") if "test" not in str(path.relative_to(source))]
    wanted = {
        found[:40]
        for regex in re.findall(NAMES_ALL, text, re.MULTILINE)
        for path in files
        for found in re.findall(regex, path.read_text())
    }
    return sorted(one for one in wanted if one not in text)


def _commands(host: str, block: str) -> tuple[str, str]:
    """A block for HOST:FILE is the content of that file."""
    host, _, file = host.partition(":")
    return host, f"cat >{file} <<'END OF FILE'\n{block}END OF FILE\n" if file else block
