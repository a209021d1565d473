"""Makes keys and certificates with openssl."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

from harness.network import MAX_HOSTS, address
from harness.system import run

ALL_HOSTS = ",".join(f"IP:{address(number)}" for number in range(1, MAX_HOSTS + 1))


class Identity(NamedTuple):
    """Both paths may name the same file."""

    certificate: Path
    key: Path


def identity(stem: str | Path) -> Identity:
    return Identity(Path(f"{stem}.crt"), Path(f"{stem}.key"))


def make_certificate(
    files: Identity, subject: str, names: str = "", *, ca: Identity | None = None, days: int = 30
) -> None:
    """Makes a new key, too. Without `ca`, the certificate is self-signed and can serve as a CA."""
    words = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    words += ["-subj", subject, "-days", str(days)]
    if names:
        words += ["-addext", f"subjectAltName={names}"]
    if ca:
        words += ["-CA", str(ca.certificate), "-CAkey", str(ca.key)]
        words += ["-addext", "basicConstraints=CA:false"]
        words += ["-addext", "extendedKeyUsage=serverAuth,clientAuth"]
    else:  # Python's ssl module rejects a CA that does not state its key usage.
        words += ["-addext", "keyUsage=critical,digitalSignature,keyCertSign"]
    run("openssl", "req", "-x509", *words, "-keyout", files.key, "-out", files.certificate)
