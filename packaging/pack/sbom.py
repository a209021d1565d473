"""The bill of materials: which libraries of which versions are in the programs, as SPDX 2.3."""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Any

from .libraries import Library
from .release import Release

_OURS = "SPDXRef-etcdpp"


def spdx(release: Release, libraries: Iterable[Library]) -> str:
    used = [_library(library) for library in libraries]
    document = {
        "spdxVersion": "SPDX-2.3",
        "dataLicense": "CC0-1.0",
        "SPDXID": "SPDXRef-DOCUMENT",
        "name": release.name,
        "documentNamespace": f"https://spdx.org/spdxdocs/{release.name}-{release.commit}",
        "creationInfo": {
            "created": release.time,
            "creators": [release.supplier, f"Tool: etcdpp-packaging-{release.version}"],
        },
        "packages": [_ours(release), *used],
        "relationships": [
            _relation("SPDXRef-DOCUMENT", "DESCRIBES", _OURS),
            *(_relation(_OURS, "STATIC_LINK", library["SPDXID"]) for library in used),
        ],
    }
    return json.dumps(document, indent=2) + "\n"


def _ours(release: Release) -> dict[str, Any]:
    package = _package(_OURS, "etcdpp", release.version, "Apache-2.0")
    return {**package, "supplier": release.supplier}


def _library(library: Library) -> dict[str, Any]:
    package = _package(
        f"SPDXRef-{library.source}", library.source, library.version, library.license
    )
    package["supplier"] = f"Organization: {library.supplier}"
    package["externalRefs"] = [
        {
            "referenceCategory": "PACKAGE-MANAGER",
            "referenceType": "purl",
            "referenceLocator": library.purl,
        }
    ]
    return package


def _package(spdx_id: str, name: str, version: str, license_id: str) -> dict[str, Any]:
    return {
        "SPDXID": spdx_id,
        "name": name,
        "versionInfo": version,
        "downloadLocation": "NOASSERTION",
        "filesAnalyzed": False,
        "licenseConcluded": license_id,
        "licenseDeclared": license_id,
        "copyrightText": "NOASSERTION",
    }


def _relation(one: str, kind: str, other: str) -> dict[str, str]:
    return {"spdxElementId": one, "relationshipType": kind, "relatedSpdxElement": other}
