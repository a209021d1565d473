"""Man pages and completions, at the paths below share/ where man and the shells look for them."""

from __future__ import annotations

from pathlib import Path

from .help_text import SERVER_COMMANDS, read_commands, run, server_flags
from .man_pages import man_page
from .release import PROGRAMS, Release
from .tree import Tree, compress

_COMPLETIONS = {
    "bash": "share/bash-completion/completions/{}",
    "fish": "share/fish/vendor_completions.d/{}.fish",
    "zsh": "share/zsh/site-functions/_{}",
}


def shell_files(release: Release, programs: Path) -> Tree:
    """The programs in the folder `programs` must run on this machine; the release's need not."""
    tree = Tree()
    for name in PROGRAMS:
        page = man_page(release, programs / name)
        tree.add(f"share/man/man1/{name}.1.gz", compress(page.encode()))
    for shell, path in _COMPLETIONS.items():
        tree.add(path.format("etcd"), _server_completion(programs / "etcd", shell))
        for tool in ("etcdctl", "etcdutl"):
            tree.add(path.format(tool), run(programs / tool, "completion", shell))
    return tree


def _server_completion(server: Path, shell: str) -> str:
    """The tools answer a shell's questions themselves. The server does not, so it gets lists."""
    flags = [flag.name for group in server_flags(server).values() for flag in group]
    member = " ".join([*SERVER_COMMANDS, *flags])
    proxies = {
        name: " ".join(["start", *(flag.name for flag in command.flags)])
        for name in SERVER_COMMANDS
        for command in read_commands(server, name, "start")
    }
    if shell == "fish":
        lists = {f"__fish_seen_subcommand_from {name}": words for name, words in proxies.items()}
        lists[f"not __fish_seen_subcommand_from {' '.join(proxies)}"] = member
        return "".join(f"complete -c etcd -n '{on}' -a '{words}'\n" for on, words in lists.items())
    cases = "".join(
        f"    {name}) choices='{words}' ;;\n" for name, words in {**proxies, "*": member}.items()
    )
    if shell == "zsh":
        return (
            f"#compdef etcd\nlocal choices\ncase $words[2] in\n{cases}esac\n"
            "compset -P '*=' || compadd -- $=choices\n_files\n"
        )
    return (
        f"_etcd_complete() {{\n  local choices\n  case ${{COMP_WORDS[1]}} in\n{cases}  esac\n"
        '  mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$2")\n}\n'
        "complete -o default -F _etcd_complete etcd\n"
    )
