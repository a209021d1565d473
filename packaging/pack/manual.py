"""The manual as a release has it: the pages for users, placed as in the source."""

from __future__ import annotations

import posixpath
import re

from .release import ROOT
from .tree import Tree

_FILES = ("README.md", "SECURITY.md", "packaging/chart/README.md")
_FOLDERS = ("docs", "packaging/monitoring")
_FOR_DEVELOPERS = ("docs/decisions/",)
_LINK = re.compile(r"!?\[([^]]*)\]\((?!https?:|#)([^)#]+)[^)]*\)")
# These comments direct tests/manual/run.
_TEST_COMMENT = re.compile(r"^<!-- (?:run |not run:|names all:).*?-->\n", re.MULTILINE | re.DOTALL)


def manual() -> Tree:
    tree = Tree()
    for path in _FILES:
        if (ROOT / path).exists():
            tree.add(path, (ROOT / path).read_bytes())
    for folder in _FOLDERS:
        tree.copy_folder(ROOT / folder, folder)
    for path in [path for path in tree.files if path.startswith(_FOR_DEVELOPERS)]:
        del tree.files[path]
    for path, file in list(tree.files.items()):
        if path.endswith(".md"):
            tree.add(path, _for_readers(file.data.decode(), path, tree))
    return tree


def _for_readers(text: str, path: str, shipped: Tree) -> str:
    """A link to a file that is not shipped becomes that file's path in the source."""

    def replace(link: re.Match[str]) -> str:
        target = posixpath.normpath(posixpath.join(posixpath.dirname(path), link[2]))
        if target in shipped.files:
            return link[0]
        if link[1].strip("`") in (target, posixpath.basename(target)):
            return f"`{target}` in the source"
        return f"{link[1]} (`{target}` in the source)"

    return re.sub(r"\n{3,}", "\n\n", _LINK.sub(replace, _TEST_COMMENT.sub("", text)))
