"""The client that users have: Go's, with all endpoints, a watch and a session."""

from __future__ import annotations

import time
from contextlib import closing

from harness.callers import CALL_TIMEOUT_S, GoCaller
from harness.host import Host
from harness.metrics import DIFFERS
from harness.network import address

from robustness.drill.judges import MAJORITY, UNNOTICED, Violation
from robustness.drill.site import Site
from robustness.drill.tally import Allowance

FAULTS = ("kill", "pause", "partition", "spoil_links", "fill")
# The longest time in docs/internals/leadership.md until a fault is detected, and an election.
DETECTION_S = 10 + 2
JUDGED_S = 2


def start_caller(site: Site) -> GoCaller:
    urls = [host.client_url for host in site.members]
    flags = ("-pause=250ms", "-ttl=60", "-require-leader")
    caller = GoCaller(site.cluster, urls, "-10", *flags, logs_in=site.settings.users)
    caller.wait_for_calls()
    return caller


def check_fenced_are_avoided(site: Site, sound: list[Host]) -> None:
    """If all members outside of the sound majority are fenced, no call may fail."""
    if not site.runs_ours(*site.members) or site.settings.short_of_memory:
        return
    if not all(site.has_metric(host, DIFFERS, 1) for host in site.others(sound)):
        return
    site.read(MAJORITY, sound)
    site.count("fences beside Go's client")
    with closing(start_caller(site)) as caller:
        site.wait(JUDGED_S)
        caller.stop_calling()
        caller.wait_until_idle()
    if failures := caller.failures():
        raise Violation(UNNOTICED, f"beside a fenced member: {failures[0]}")


class User:
    """The client lives through consecutive faults. Other events may end a watch or a session."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self.caller: GoCaller | None = None

    def before(self, kind: str) -> None:
        if kind not in FAULTS or not self.is_owed_service():
            self.leave()
        elif not self.caller and not self.site.trouble.is_present():
            self.caller = start_caller(self.site)

    def is_owed_service(self) -> bool:
        """Other programs send no caller away, and a member short of memory refuses calls."""
        site = self.site
        programs = {one for host in site.members for one in (host.program, host.started[-1])}
        has_majority = len(site.others([*site.trouble.disturbed])) > len(site.members) // 2
        return programs == {site.ours} and has_majority and not site.settings.short_of_memory

    def judge(self, kind: str, happened_s: float) -> None:
        if not self.caller or not self.is_owed_service():
            if kind in FAULTS:
                self.site.allow(Allowance.USER_UNJUDGED)
            self.leave()
            return
        self.site.count("faults beside Go's client")
        since_s, caller = happened_s + DETECTION_S, self.caller
        frozen = {address(host.number) for host in self.site.trouble.frozen}
        # A call that begins in the judged time has ended after its timeout.
        self.site.wait(since_s + JUDGED_S + CALL_TIMEOUT_S - time.time())
        faults = [str(call) for call in caller.failures(since_s) if call.member not in frozen]
        if frozen:
            self.site.allow(Allowance.USER_PAUSED)
            faults += [f"put {value} was applied twice" for value in caller.applied_twice()]
        else:  # The other traffic compacts so often that a watch which moves may come too late.
            faults += [fault for fault in caller.stream_faults() if "compacted" not in fault]
            if any("compacted" in end.error for end in caller.of_kind("watch")):
                self.site.allow(Allowance.USER_COMPACTED)
        if faults or not caller.calls(since_s):
            raise Violation(UNNOTICED, "; ".join(faults[:3]) or "no call has ended")
        self.site.note(f"Go's client has made {len(caller.calls(since_s))} calls beside the fault")
        if frozen or caller.of_kind("watch"):
            self.leave()

    def leave(self) -> None:
        if self.caller:
            self.caller.close()
        self.caller = None
