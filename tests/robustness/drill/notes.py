"""The file member/repair is zeroed, as by a lost sector."""

from __future__ import annotations

from harness.host import Host

from robustness.drill.cancellations import TRIAL_S
from robustness.drill.judges import ZEROED, Violation
from robustness.drill.site import Site

FENCED = "member is fenced"


def start_with_zeroed_note(site: Site, host: Host) -> None:
    """The host must be stopped. A single member has no majority to differ from."""
    site.note(f"zero the repair note of {host.name}, and start it")
    note, fences = host.disk.data / "member/repair", host.count_lines(FENCED)
    note.write_bytes(bytes(300))
    site.give_to_service(note)
    host.start()
    if site.settings.repair == "never" or len(site.members) == 1:
        return
    site.count("zeroed notes")
    if site.copies.watch(30, lambda: host.count_lines(FENCED) > fences) is not None:
        raise Violation(ZEROED, f"{host.name} is not fenced")


def zero_a_fence(site: Site, host: Host) -> None:
    """Comes before a rejoin. There is no consent yet, so the host must keep each last copy."""
    note = host.disk.data / "member/repair"
    is_fenced = note.exists() and b"different-state" in note.read_bytes()
    if is_fenced and site.runs_ours(host) and host not in site.trouble.damaged:
        start_with_zeroed_note(site, host)
        site.wait(TRIAL_S)
        host.stop()
