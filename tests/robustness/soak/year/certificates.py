"""A CA that outlasts the year, and a certificate that must be renewed."""

from __future__ import annotations

import ssl
import time

from harness.cluster import Cluster
from harness.network import MAX_HOSTS, address
from harness.system import run

from robustness.soak.year.clock import DAY_S, Clock

VALID_DAYS = 45
NEW_CERTIFICATE = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"


class Certificates:
    """Replaces the TLS files of a cluster that has no hosts yet."""

    def __init__(self, cluster: Cluster, clock: Clock) -> None:
        self.ca, self.ca_key, self.clock = cluster.certificate, cluster.key, clock
        self.file = cluster.work / "member.pem"  # It has the key, too, so both change at once.
        files = ("-keyout", self.ca_key, "-out", self.ca)
        run(*NEW_CERTIFICATE.split(), "-subj", "/O=ca", "-days", "36500", *files)
        self.renew()
        for name in ("CERT_FILE", "KEY_FILE", "PEER_CERT_FILE", "PEER_KEY_FILE"):
            cluster.settings[name] = str(self.file)
        cluster.client.tls = ssl.create_default_context(cafile=self.ca)

    def renew(self) -> None:
        """The validity begins at the real time, because the soak's own clock does not leap."""
        days = VALID_DAYS + round((self.clock.now() - time.time()) / DAY_S)
        names = ",".join(f"IP:{address(number)}" for number in range(1, MAX_HOSTS + 1))
        draft = self.file.with_suffix(".new")
        run(
            *NEW_CERTIFICATE.split(),
            *("-subj", "/O=member", "-days", str(days), "-CA", self.ca, "-CAkey", self.ca_key),
            *("-addext", f"subjectAltName={names}", "-addext", "basicConstraints=CA:FALSE"),
            *("-keyout", draft, "-out", draft),
        )
        draft.replace(self.file)
