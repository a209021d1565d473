"""The rule: an application sees what Go's etcd would show it in the same fault, or else success."""

from __future__ import annotations

import re
from dataclasses import dataclass

ONE_ENDPOINT, THREE_ENDPOINTS = "one endpoint", "three endpoints"
SUCCESS, NO_END = "success", "no end"
# Elections take random times, and etcd checks for a leader only once a second.
SLACK_S = 4
DISCONNECTED = "the connection is lost"
# When a member exits, chance decides which programs see these, and when.
RESUMPTION_FAULTS = (DISCONNECTED, "an event from before the watch", "invalid auth token")


@dataclass(frozen=True)
class Outcome:
    route: str
    program: str
    kind: str  # SUCCESS, NO_END, an error, or an unexpected response of a watch.
    at_s: float  # Since the trouble was in place.


def kind_of(error: str) -> str:
    """Drops the parts of an error that differ between two runs of one server."""
    if re.search("DeadlineExceeded|DEADLINE_EXCEEDED|deadline exceeded", error):
        return "deadline exceeded"
    if re.search("error reading|Network closed|graceful_stop|connection (refused|reset)", error):
        return DISCONNECTED
    if "invalid auth token" in error:
        return "invalid auth token"
    return re.sub(", possibly due to.*", "", error) or SUCCESS


def controls_of(ours: Outcome, theirs: list[Outcome]) -> list[Outcome]:
    """Every route can lead to the troubled member, even if it did not in the run of Go's etcd."""
    routes = (ours.route, ONE_ENDPOINT)
    return [one for one in theirs if one.program == ours.program and one.route in routes]


def is_no_worse(ours: Outcome, theirs: list[Outcome], lasts_s: float) -> bool:
    """A success after the trouble must not take the place of an earlier answer, or come late."""
    if ours.kind in RESUMPTION_FAULTS:
        return any(one.kind == ours.kind for one in theirs)
    controls = controls_of(ours, theirs)
    if ours.kind.endswith("no leader") and re.search("(?<!open), leader$", ours.program):
        # Both servers refuse each try at once. Only their speed decides when 100 tries are used up.
        is_timely = any(ours.at_s <= one.at_s + SLACK_S for one in controls)
        return is_timely and any(one.kind == ours.kind for one in theirs)
    if ours.kind != SUCCESS:
        return any(
            one.kind == ours.kind and abs(one.at_s - ours.at_s) <= SLACK_S for one in controls
        )
    if ours.at_s <= lasts_s:
        return True
    # gRPC's pauses between dials are random, so the route's slowest program sets the limit.
    resumed_s = max(one.at_s for one in theirs if one.route == ours.route)
    has_waited = any(one.at_s + SLACK_S >= lasts_s for one in controls)
    return has_waited and ours.at_s <= max(resumed_s, lasts_s) + SLACK_S
