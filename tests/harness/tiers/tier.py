"""The tiers of `./dev test`: the purpose of each, its duration, and its rules."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Tier:
    purpose: str
    duration: str  # On two cores, with empty caches.
    allows_skips: bool = True
    resumes: bool = False


TIERS = {
    "test": Tier("Checks that this checkout works", "12 minutes after `./dev up`"),
    "ci": Tier("Checks a change", "up to 60 minutes", allows_skips=False),
    "release": Tier("Checks a release", "about 4 hours", allows_skips=False, resumes=True),
    "explore": Tier("Searches with fresh seeds", "25 minutes for the first build, then {hours} h"),
    "all": Tier("Runs every check", "more than 10 hours", resumes=True),
}
