"""Members whose archive settings differ."""

from __future__ import annotations

from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)


class Site:
    """Three members. Only the first has the key and a long retention, and the last leads."""

    def __init__(self, cluster: Cluster, program: Path) -> None:
        hosts = [cluster.new_host(program) for _ in range(3)]
        self.strict, _, self.leader = hosts
        self.archive, self.key = cluster.work / "archive", cluster.work / "key"
        self.sh = Shell(self.leader)
        self.sh(f"age-keygen -o {self.key}")
        self.strict.configure(ARCHIVE_KEY_FILE=str(self.key), ARCHIVE_KEEP="2160h")
        cluster.bootstrap_on(hosts, ARCHIVE_TO=str(self.archive))
        cluster.make_leader(self.leader)

    def archives(self, value: str, key_file: Path | str) -> None:
        self.sh.retry(f"etcdctl put key {value}")
        get = f"etcdutl archive get {self.archive} key --at newest --key-file={key_file}"
        self.sh.retry(get, value)

    def unencrypted_files(self) -> list[Path]:
        return [*self.archive.rglob("*.zst"), *self.archive.rglob("*.json")]


def test_leaves_the_archive_to_the_voter_with_the_key(cluster: Cluster, ours: Path) -> None:
    site = Site(cluster, ours)
    site.archives("first", site.key)
    report = site.sh.attempt("etcdctl doctor --interval 1s -w json").stdout
    assert "--archive-key-file is missing on m2 and m3" in report
    assert "--archive-keep=2160h0m0s --archive-keep-bases=2 on m1" in report
    assert "storage that all members share" not in report
    assert site.unencrypted_files() == []


@pytest.mark.slow
def test_archives_without_the_key_only_while_its_voter_is_down(cluster: Cluster, ours: Path) -> None:
    site = Site(cluster, ours)
    site.archives("first", site.key)
    site.strict.stop()
    site.strict.start()
    site.archives("second", site.key)
    assert site.unencrypted_files() == []
    site.strict.stop()
    site.leader.stop()
    site.leader.start()
    site.archives("third", "")
    # Only the saved reports can tell the restarted member about the key.
    site.leader.wait_for_line("no running voter has --archive-key-file")
    site.strict.start()
    site.archives("fourth", site.key)
