"""One man page for each program, with all its commands and flags."""

from __future__ import annotations

import re
from pathlib import Path

from .help_text import SERVER_COMMANDS, Command, Flag, read_commands, run, server_flags, tool_flags
from .release import PROGRAMS, Release

_MANUAL = "/usr/share/doc/etcdpp"
_SUMMARIES = {
    "etcd": "run a member of an etcd cluster, or a proxy in front of one",
    "etcdctl": "read, write and administer an etcd cluster",
    "etcdutl": "restore, check and repair the files of etcd",
}
_SERVER = """\
Runs one member of etcd++, a distributed key-value store with the API, flags and files of etcd.

Each flag --some-flag can be given as the variable ETCD_SOME_FLAG instead, but not in both ways.
With --config-file, all other flags and the environment are ignored."""
_SERVER_FILES = {
    "/etc/default/etcd": "The variables that etcd.service reads.",
    "/var/lib/etcd": "The data directory of etcd.service, unless ETCD_DATA_DIR names another.",
}
_CLIENT_VARIABLES = """\
Each global option --some-flag can be given as the variable ETCDCTL_SOME_FLAG. If both are set,
the option wins."""


def man_page(release: Release, program: Path) -> str:
    """The page in roff. `program` must run on this machine."""
    name = program.name
    others = ", ".join(f"{other}(1)" for other in PROGRAMS if other != name)
    lines = [
        f'.TH {name.upper()} 1 {release.time[:10]} "etcd++ {release.version}" "etcd++ manual"',
        ".nh",
        ".ad l",
        ".SH NAME",
        f"{name} \\- {_SUMMARIES[name]}",
        *(_server_sections(program) if name == "etcd" else _tool_sections(program)),
        ".SH SEE ALSO",
        *_paragraphs(f"{others}\n\nThe manual begins at {_MANUAL}/docs/README.md."),
    ]
    return "\n".join(lines) + "\n"


def _server_sections(server: Path) -> list[str]:
    usage = ["etcd [flags]", *(f"etcd {name} start [flags]" for name in SERVER_COMMANDS)]
    lines = [".SH SYNOPSIS", *_usage(usage), ".SH DESCRIPTION", *_paragraphs(_SERVER)]
    lines.append(".SH OPTIONS")
    for title, flags in server_flags(server).items():
        lines.append(f".SS {_escape(title)}")
        for flag in flags:
            default = f" Default: {flag.value}" if flag.value else ""
            lines += _item(_bold(flag.name), flag.help + default)
    lines.append(".SH COMMANDS")
    for name in SERVER_COMMANDS:
        lines += _commands(list(read_commands(server, name, "start")))
    lines.append(".SH FILES")
    for path, purpose in _SERVER_FILES.items():
        lines += _item(_bold(path), purpose)
    return lines


def _tool_sections(tool: Path) -> list[str]:
    root, *commands = read_commands(tool)
    lines = [".SH SYNOPSIS", *_usage(root.usage), ".SH GLOBAL OPTIONS"]
    if tool.name == "etcdctl":
        lines += _options(tool_flags(run(tool, "options")))
        lines += [".SH ENVIRONMENT", *_paragraphs(_CLIENT_VARIABLES)]
    else:
        lines += _options(root.flags)
    return [*lines, ".SH COMMANDS", *_commands(commands)]


def _commands(commands: list[Command]) -> list[str]:
    lines = []
    for command in commands:
        lines += [f".SS {_escape(' '.join(command.words))}", *_usage(command.usage)]
        lines += _paragraphs(command.description) + _options(command.flags)
    return lines


def _options(flags: list[Flag]) -> list[str]:
    lines = []
    for flag in flags:
        names = ", ".join(_bold(name) for name in (flag.letter, flag.name) if name)
        value = f" \\fI{_escape(flag.value)}\\fR" if flag.value else ""
        lines += _item(names + value, flag.help)
    return lines


def _item(title: str, text: str) -> list[str]:
    """The server's help has links in Markdown, which become paths of the installed manual."""
    text = re.sub(r"\[([^]]*)\]\(\.\./([\w/-]+\.md)[^)]*\)", rf"\1 ({_MANUAL}/docs/\2)", text)
    return [".TP", title, _escape(text.replace("`", ""))]


def _usage(lines: list[str]) -> list[str]:
    return [part for line in lines for part in (_bold(line), ".br")][:-1]


def _paragraphs(text: str) -> list[str]:
    """A paragraph with an indented line is an example or a table, and keeps its layout."""
    lines = []
    for paragraph in filter(None, text.split("\n\n")):
        escaped = [_escape(line) for line in paragraph.splitlines()]
        is_example = any(line.startswith(" ") for line in paragraph.splitlines())
        lines += [".PP", ".nf", *escaped, ".fi"] if is_example else [".PP", *escaped]
    return lines


def _bold(text: str) -> str:
    return f"\\fB{_escape(text)}\\fR"


def _escape(text: str) -> str:
    """Keeps roff from reading a request, and from turning ASCII signs into typographic ones."""
    signs = {"\\": "\\e", "-": "\\-", "'": "\\(aq", '"': "\\(dq", "`": "\\(ga", "~": "\\(ti"}
    escaped = "".join(signs.get(sign, sign) for sign in text)
    return "\\&" + escaped if escaped.startswith(".") else escaped
