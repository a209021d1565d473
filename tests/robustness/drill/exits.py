"""Judges how the servers have ended, since the service hides that by restarting them."""

from __future__ import annotations

import signal

from robustness.drill.judges import NO_CRASH, Violation
from robustness.drill.site import Site
from robustness.drill.tally import Allowance

STOPPED = (0, -signal.SIGTERM, -signal.SIGKILL)
REFUSED = 1  # The status of a server that says why it cannot run.


def check_exits(site: Site) -> None:
    """Judges each process of ours that has ended since the previous call."""
    trouble = site.trouble
    causes = trouble.damaged | trouble.filled | trouble.joining
    for host in site.cluster.hosts:
        has_cause = bool(trouble.misled) or host in causes or host not in site.members
        for program, process in zip(host.started, host.processes, strict=False):
            status = process.poll()
            if program != site.ours or status is None or process in site.judged_processes:
                continue
            site.judged_processes.add(process)
            site.count("ends of a server")
            if status == REFUSED and has_cause:
                site.allow(Allowance.EXIT, host.name)
            elif status not in STOPPED:
                how = signal.Signals(-status).name if status < 0 else f"the status {status}"
                raise Violation(NO_CRASH, f"{host.name} has ended with {how}")
