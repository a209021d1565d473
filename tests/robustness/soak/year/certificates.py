"""A CA that outlasts the year, and a certificate that must be renewed."""

from __future__ import annotations

import ssl
import time

from harness.certificates import ALL_HOSTS, Identity, make_certificate
from harness.cluster import Cluster

from robustness.soak.year.clock import DAY_S, Clock

VALID_DAYS = 45


class Certificates:
    """Replaces the TLS files of a cluster that has no hosts yet."""

    def __init__(self, cluster: Cluster, clock: Clock) -> None:
        self.ca, self.clock = Identity(cluster.certificate, cluster.key), clock
        self.file = cluster.work / "member.pem"  # It has the key, too, so both change at once.
        make_certificate(self.ca, "/O=ca", days=36500)
        self.renew()
        for name in ("CERT_FILE", "KEY_FILE", "PEER_CERT_FILE", "PEER_KEY_FILE"):
            cluster.settings[name] = str(self.file)
        cluster.client.tls = ssl.create_default_context(cafile=self.ca.certificate)

    def renew(self) -> None:
        """The validity begins at the real time, because the soak's own clock does not leap."""
        days = VALID_DAYS + round((self.clock.now() - time.time()) / DAY_S)
        draft = self.file.with_suffix(".new")
        make_certificate(Identity(draft, draft), "/O=member", ALL_HOSTS, ca=self.ca, days=days)
        draft.replace(self.file)
