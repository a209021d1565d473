"""Members whose archive settings differ, or change."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.metrics import metrics_of
from harness.shell import Shell
from harness.system import eventually

pytestmark = pytest.mark.cluster(restarts=False)

NO_KEY = "the archive is encrypted, but this member has no key"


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
def test_stops_archiving_while_the_voter_with_the_key_is_down(cluster: Cluster, ours: Path) -> None:
    site = Site(cluster, ours)
    site.archives("first", site.key)
    site.strict.stop()
    site.strict.start()
    site.archives("second", site.key)
    assert not site.leader.count_lines(NO_KEY), "another member writes the archive"
    site.strict.stop()
    site.leader.stop()
    site.leader.start()
    site.sh.retry("etcdctl put key third")
    site.leader.wait_for_line(NO_KEY)
    assert site.unencrypted_files() == []
    assert not site.leader.count_lines("archiving continues without encryption")
    site.strict.start()
    site.archives("fourth", site.key)


@pytest.mark.slow
def test_writes_an_empty_archive_while_the_key_is_down(cluster: Cluster, ours: Path) -> None:
    site = Site(cluster, ours)
    site.archives("first", site.key)
    others = cluster.hosts[1:]
    for host in cluster.hosts:
        host.stop()
    shutil.rmtree(site.archive)
    for host in others:
        host.start()
    site.archives("plain", "")
    # Only the saved reports can tell the restarted members about the key.
    warning = "no running voter has --archive-key-file"
    eventually("the writer warns", lambda: any(host.count_lines(warning) for host in others))


class Single:
    """One member with an encrypted archive."""

    def __init__(self, cluster: Cluster, program: Path) -> None:
        self.host = cluster.new_host(program)
        self.sh = Shell(self.host)
        self.archive, self.key = cluster.work / "archive", cluster.work / "key"
        self.sh(f"age-keygen -o {self.key}")
        self.host.configure(ARCHIVE_TO=str(self.archive), ARCHIVE_KEY_FILE=str(self.key))
        cluster.bootstrap_on([self.host])
        self.archives("first", self.archive, self.key)

    def restart(self, **settings: str | None) -> None:
        self.host.stop()
        self.host.configure(**settings)
        self.host.start()

    def archives(self, value: str, archive: Path, key_file: Path | str) -> None:
        self.sh.retry(f"etcdctl put key {value}")
        self.sh.retry(f"etcdutl archive get {archive} key --at newest --key-file={key_file}", value)


def test_changes_nothing_without_the_key(cluster: Cluster, ours: Path) -> None:
    site = Single(cluster, ours)
    site.host.stop()
    files = sorted(site.archive.rglob("*"))
    site.host.configure(ARCHIVE_KEY_FILE=None)
    site.host.start()
    site.sh.retry("etcdctl put missed value")
    site.host.wait_for_line(NO_KEY)
    assert metrics_of(site.host)["etcdpp_archive_active"] == 0
    eventually("the doctor fails", lambda: site.sh.attempt("etcdctl doctor --interval 1s").status)
    assert sorted(site.archive.rglob("*")) == files
    site.restart(ARCHIVE_KEY_FILE=str(site.key))
    site.sh.retry(f"etcdutl archive log {site.archive} --key-file={site.key}", "missed")
    site.restart(ARCHIVE_KEY_FILE=None, ARCHIVE_TO=str(cluster.work / "plain"))
    site.archives("on-purpose", cluster.work / "plain", "")


def test_needs_the_key_after_a_restore(cluster: Cluster, ours: Path) -> None:
    site = Single(cluster, ours)
    site.host.stop()
    site.sh(f"etcdutl archive restore --settings-from {site.host.settings_file}")
    site.host.configure(ARCHIVE_KEY_FILE=None)
    site.host.start()
    site.host.wait_for_line(NO_KEY)
    assert not list(site.archive.rglob("*.zst"))


def test_restores_with_a_new_key_alone(cluster: Cluster, ours: Path) -> None:
    site, new, both = Single(cluster, ours), cluster.work / "new", cluster.work / "both"
    site.sh(f"age-keygen -o {new}; cat {new} {site.key} >{both}")
    site.restart(ARCHIVE_KEY_FILE=str(both))
    site.archives("second", site.archive, both)
    site.sh.retry(f"etcdutl archive restore {site.archive} --data-dir past --key-file={new}")
