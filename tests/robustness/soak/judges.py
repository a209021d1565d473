"""The conditions that fail a soak. The writers notice lost writes themselves."""

from __future__ import annotations

import re
import signal
from collections import Counter

from harness.client import encoded
from harness.host import Host
from harness.system import NoAnswer, eventually, within

from robustness.soak.site import Site, Violation
from robustness.soak.usage import descriptors

SANITIZER_REPORT = re.compile(r"(?:(?:ERROR|WARNING): \w+Sanitizer|runtime error: ).*")
# Connections to peers and to the proxy are opened on demand, and stay open.
DESCRIPTOR_SLACK = 8
DESCRIPTOR_TIMEOUT_S = 30
CLEAN_STOPS = (0, -signal.SIGTERM)


def check_is_running(host: Host) -> None:
    if not host.service.is_running():
        raise Violation(f"unexpected exit: {host.name}: {host.service.process}")


def stop_cleanly(host: Host) -> None:
    """As Go's etcd does, a member shuts down and then lets the signal end its process."""
    check_is_running(host)
    host.stop()
    if host.service.process and host.service.process.returncode not in CLEAN_STOPS:
        raise Violation(f"unexpected exit: {host.name} after SIGTERM: {host.service.process}")


def check_sanitizers(site: Site) -> None:
    for log in [*(host.log for host in site.cluster.hosts), site.tool_log]:
        if report := SANITIZER_REPORT.search(log.read_text(errors="replace")):
            raise Violation(f"sanitizer report: {log}: {report[0]}")


def check_hashes(site: Site) -> None:
    """A hash covers the history since the last compaction, so only equal spans are compared."""
    call, read = site.client.call_once, {"key": encoded("/")}
    revision = min(int(call(host, "kv/range", read)["header"]["revision"]) for host in site.members)
    answers = [call(host, "maintenance/hashkv", {"revision": revision}) for host in site.members]
    if len({answer.get("compact_revision") for answer in answers}) > 1:
        raise NoAnswer("a compaction has come between the hashes")
    hashes = [answer["hash"] for answer in answers]
    if len(set(hashes)) > 1:
        raise Violation(f"differing hashes: {hashes} at revision {revision}")


def wait_for_equal_hashes(site: Site) -> None:
    """Retries while the hashes cannot be compared. A difference fails at once."""

    def are_compared() -> bool:
        check_hashes(site)
        return True

    eventually("the hashes are compared", are_compared)


def check_descriptors(host: Host, level: int) -> None:
    """`level` is the number of descriptors before the first client came."""
    if not within(DESCRIPTOR_TIMEOUT_S, lambda: len(descriptors(host)) <= level + DESCRIPTOR_SLACK):
        targets = descriptors(host)
        kinds = Counter(re.sub(r"\d+", "N", target) for target in targets).most_common(3)
        raise Violation(f"descriptors: {host.name} had {level} and keeps {len(targets)}: {kinds}")
