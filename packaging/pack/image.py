"""An image for containers with the paths, working folder and command of etcd's own.

The archive has the layout of the Open Container Initiative and, beside it, the manifest.json of
`docker save`: podman, skopeo and `docker load` all read it.
"""

from __future__ import annotations

import hashlib
import json
from pathlib import Path
from typing import Any

from .release import SUMMARY, Release
from .tree import EXECUTABLE, Tree, compress

_ROOTS = Path("/usr/share/ca-certificates/mozilla")  # without what this machine trusts besides
_ZONES = Path("/usr/share/zoneinfo")
_BUNDLE = "etc/ssl/certs/ca-certificates.crt"
_FILES = {
    "etc/passwd": "root:x:0:0:root:/root:/sbin/nologin\n"
    "nobody:x:65534:65534:nobody:/nonexistent:/sbin/nologin\n"
    "nonroot:x:65532:65532:nonroot:/home/nonroot:/sbin/nologin\n",
    "etc/group": "root:x:0:\nnobody:x:65534:\nnonroot:x:65532:\n",
    "etc/nsswitch.conf": "hosts: files dns\n",
}


def image_root(release: Release, documents: Tree) -> Tree:
    """The files of the image; `documents` are licence and notices."""
    root = Tree()
    for name, program in release.programs.items():
        root.add(f"usr/local/bin/{name}", program, EXECUTABLE)
    for path, text in _FILES.items():
        root.add(path, text)
    root.add(_BUNDLE, b"".join(file.read_bytes() for file in sorted(_ROOTS.glob("*.crt"))))
    for path, file in documents.files.items():
        root.add(f"usr/share/doc/etcdpp/{path}", file.data)
    for package in ("ca-certificates", "tzdata"):
        copyright_file = Path(f"/usr/share/doc/{package}/copyright")
        root.add(f"usr/share/doc/{package}/copyright", copyright_file.read_bytes())
    _add_zones(root)
    for folder in ("root", "home/nonroot", "var/etcd", "var/lib/etcd"):
        root.add_folder(folder)
    root.add_folder("tmp", 0o1777)
    return root


def _add_zones(root: Tree) -> None:
    for file in sorted(_ZONES.rglob("*")):
        name = str(file.relative_to(_ZONES))
        if file.is_file() and not name.startswith(("posix/", "right/", "localtime")):
            root.add(f"usr/share/zoneinfo/{name}", file.read_bytes())


def image_archive(release: Release, root: Tree, tags: list[str]) -> bytes:
    layer = root.tar(release.epoch)
    archive = _Layout()
    packed = archive.add_blob(compress(layer), "application/vnd.oci.image.layer.v1.tar+gzip")
    config = archive.add_blob(
        _json(_config(release, layer)), "application/vnd.oci.image.config.v1+json"
    )
    manifest = archive.add_blob(
        _json(
            {
                "schemaVersion": 2,
                "mediaType": "application/vnd.oci.image.manifest.v1+json",
                "config": config,
                "layers": [packed],
            }
        ),
        "application/vnd.oci.image.manifest.v1+json",
    )
    archive.name(release, tags, manifest, config, packed)
    return archive.tree.tar(release.epoch)


def _config(release: Release, layer: bytes) -> dict[str, Any]:
    return {
        "created": release.time,
        "architecture": release.arch,
        "os": "linux",
        "config": {
            "Env": [
                "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                f"SSL_CERT_FILE=/{_BUNDLE}",
            ],
            "Cmd": ["/usr/local/bin/etcd"],
            "WorkingDir": "/var/lib/etcd/",
            "ExposedPorts": {"2379/tcp": {}, "2380/tcp": {}},
            "Labels": {
                "org.opencontainers.image.title": "etcd++",
                "org.opencontainers.image.description": SUMMARY,
                "org.opencontainers.image.version": release.version,
                "org.opencontainers.image.revision": release.commit,
                "org.opencontainers.image.licenses": "Apache-2.0",
            },
        },
        "rootfs": {"type": "layers", "diff_ids": [_digest(layer)]},
        "history": [{"created": release.time, "created_by": "./dev package"}],
    }


class _Layout:
    """The files of the archive: blobs by their digest, and the indexes that name them."""

    def __init__(self) -> None:
        self.tree = Tree()
        self.tree.add("oci-layout", _json({"imageLayoutVersion": "1.0.0"}))

    def add_blob(self, data: bytes, media_type: str) -> dict[str, Any]:
        digest = _digest(data)
        self.tree.add(_path(digest), data)
        return {"mediaType": media_type, "digest": digest, "size": len(data)}

    def name(
        self, release: Release, tags: list[str], manifest: Any, config: Any, layer: Any
    ) -> None:
        named = [
            {
                **manifest,
                "annotations": {
                    "org.opencontainers.image.ref.name": tag.partition(":")[2],
                    "io.containerd.image.name": tag if "/" in tag else f"docker.io/library/{tag}",
                },
                "platform": {"architecture": release.arch, "os": "linux"},
            }
            for tag in tags
        ]
        self.tree.add("index.json", _json({"schemaVersion": 2, "manifests": named}))
        docker = {
            "Config": _path(config["digest"]),
            "RepoTags": tags,
            "Layers": [_path(layer["digest"])],
        }
        self.tree.add("manifest.json", _json([docker]))


def _path(digest: str) -> str:
    return "blobs/" + digest.replace(":", "/")


def _digest(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


def _json(value: Any) -> bytes:
    return json.dumps(value, separators=(",", ":"), sort_keys=True).encode()
