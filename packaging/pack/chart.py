"""The Helm chart, with the version of this release."""

from __future__ import annotations

from .release import ROOT, Release
from .tree import Tree


def chart(release: Release) -> bytes:
    tree = Tree()
    tree.copy_folder(ROOT / "packaging/chart", "etcdpp")
    description = tree.files["etcdpp/Chart.yaml"].data.decode()
    tree.add("etcdpp/Chart.yaml", description.replace("0.0.0", release.version))
    return tree.tar(release.epoch)
