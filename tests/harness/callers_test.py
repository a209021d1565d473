"""The callers blame the cluster only for its own faults."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest

from harness.callers import GoCaller
from harness.cluster import Cluster
from harness.system import eventually


def values_seen_by(caller: GoCaller) -> list[str]:
    return [event.value for event in caller.of_kind("event")]


@pytest.mark.usefixtures("theirs")
def test_takes_no_put_of_another_client_for_its_own(cluster: Cluster, ours: Path) -> None:
    urls = [host.client_url for host in cluster.bootstrap(ours)]
    with closing(GoCaller(cluster, urls, "key")) as caller:
        eventually("the watch has an event", lambda: values_seen_by(caller))
        with closing(GoCaller(cluster, urls, "key")) as other:
            eventually("the other client has made a put", lambda: other.of_kind("put"))
        value = other.of_kind("put")[0].value
        eventually("the watch has that put", lambda: value in values_seen_by(caller))
        assert not caller.stream_faults()
