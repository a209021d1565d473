"""The faults that the programs are known to have. A run that meets one ends there, and passes."""

from __future__ import annotations

from drill.judges import Violation
from drill.site import Site


def known_fault(site: Site, violation: Violation) -> str | None:
    return None
