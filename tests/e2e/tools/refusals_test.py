"""Commands of etcdutl that must fail with their reason, and change nothing."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)

# Each row has the arguments, the exit status and a part of the message. $S is --settings-from, and
# $D the data directory. `also LINE` prints the member's settings with one more line.
STOPPED_MEMBER = [
    ("archive list", 128, "requires"),
    ("archive list archive more", 128, 'unexpected argument "more"'),
    ("archive list --settings-from <(also ETCD_ARCHIVE_TO=)", 1, "has no --archive-to"),
    ("archive follow missing --copy copy", 1, '"missing"'),
    ("archive restore archive", 1, '"data-dir" not set'),
    ("archive restore archive --data-dir new --copy copy", 1, "--copy"),
    ("archive restore $S --copy copy --to 2", 1, "--copy"),
    ("archive restore archive --data-dir new --wal-dir wal", 1, "needs --name"),
    ("archive restore archive --data-dir new --initial-advertise-peer-urls x", 1, "needs --sett"),
    ("archive restore archive --data-dir new --name other", 1, '"other"'),
    ("archive restore $S --history x", 1, "hexadecimal"),
    ("archive restore $S --initial-cluster other=http://127.0.0.1:1", 1, '"m1"'),
    ("archive restore --settings-from <(also ETCD_DATA_DIR=relative)", 1, "give --data-dir"),
    ("archive restore --settings-from <(also ETCD_WAL_DIR=$D/w) --data-dir new", 1, "--wal-dir"),
    ("snapshot restore old.db $S --checksums off", 1, "enforce or warn"),
    ("snapshot restore old.db --settings-from missing", 1, "--settings-from missing"),
    ("check", 128, "requires"),
    ("check archive", 1, "is not a data"),
    ("space", 128, "requires"),
    ("space missing", 1, "missing"),
    ("preflight $D", 128, "no arguments"),
    ("preflight -w table", 128, "no output format"),
    ("recover --yes", 128, "one data directory"),
    ("recover $D --yes -w json", 128, "no output format"),
    (f"recover $D --yes --bump-revision {2**61}", 128, "too large"),
    ("rejoin --yes", 128, "one data directory"),
    ("rejoin $D --yes -w json", 128, "no output format"),
    ("rejoin archive --yes", 1, "cannot read a member's data"),
    ("rejoin --yes --settings-from missing", 1, "--settings-from missing"),
]

PUT_BACK = [
    ("put-back --at 2", 128, "requires a prefix"),
    ("put-back key --from old.db --archive archive", 128, "either"),
    ("put-back key --from old.db --at '1m ago'", 128, "must be a revision"),
    ("put-back key --from $D", 1, "is in use"),
    ("put-back key --at 99", 1, "future revision"),
    ("put-back key --at 2 --settings-from missing", 1, "--settings-from missing"),
    ("put-back key --at 2 --user root", 1, "password is missing"),
    ("put-back --namespace team --at 2", 7, "does not exist at revision 2"),
    ("archive put-back archive key", 1, '"at" not set'),
    ("archive put-back '' key --at 2", 1, "name is empty"),
    ("archive put-back archive --namespace team", 7, "no deletion of this namespace"),
]


@pytest.fixture
def host(cluster: Cluster, ours: Path) -> Host:
    """A running member, with `archive` and `old.db` in its directory. All three have one key."""
    host = cluster.new_host(ours)
    cluster.bootstrap_on([host], ARCHIVE_TO=f"{host.root}/archive")
    host.variables.update(S=f"--settings-from={host.settings_file}", D=str(host.data_dir))
    Shell(host)("etcdctl put key original; etcdctl snapshot save old.db")
    Shell(host).retry("etcdutl archive get archive key --at 2")
    return host


def test_changes_no_file_after_wrong_arguments(host: Host) -> None:
    host.stop()
    host.configure(FORCE_NEW_CLUSTER="true")
    sh = Shell(host)
    listing = "find . $D -type f -printf '%p %s %T@\\n' | sort"
    before = sh(listing)
    also = f'also() {{ cat {host.settings_file}; echo "$1"; }}'
    for arguments, status, text in STOPPED_MEMBER:
        sh.exits(status, f"{also}; etcdutl {arguments}", text)
    gone = "mkdir gone && cd gone && rmdir ../gone"
    sh.exits(1, f"{gone} && etcdutl snapshot restore {host.root}/old.db", "working directory")
    members = f"m1={host.peer_url},m2=http://127.0.0.1:1"
    sh.exits(1, f"etcdutl archive restore $S --initial-cluster {members}", "--force-new-cluster")
    assert sh(listing) == before


def test_puts_no_key_back_after_wrong_arguments(host: Host) -> None:
    sh = Shell(host)
    sh("etcdctl del key")
    for arguments, status, text in PUT_BACK:
        sh.exits(status, f"etcdutl {arguments} --write", text)
    assert sh("etcdctl get key") == ""


def test_tells_not_found_from_failed(host: Host) -> None:
    sh = Shell(host)
    sh("mkdir unmounted")
    for line in (
        "archive get {} absent --at 2",
        "archive put-back {} absent --at 2",
        "archive remove {} --history 12345678",
    ):
        sh.exits(7, f"etcdutl {line.format('archive')}")
        for unreadable in ("missing", "unmounted"):
            sh.exits(1, f"etcdutl {line.format(unreadable)}")
    sh.exits(1, "etcdutl archive get archive key --at '1 day ago'")
    for line in ("ls absent", "export absent", "requests --changed absent"):
        assert sh(f"etcdctl {line}") == ""
        sh.exits(1, f"etcdctl {line} --endpoints 127.0.0.1:1 --command-timeout 100ms")


def test_does_not_guess_among_running_members(cluster: Cluster, ours: Path) -> None:
    first, _ = cluster.bootstrap(ours, ours)
    Shell(first).exits(1, "etcdutl rejoin --settings-from process", "several members run")


def test_fails_for_damaged_backups(host: Host) -> None:
    sh = Shell(host)
    sh("etcdctl put key later")
    sh.retry("etcdutl archive get archive key --at 3")
    host.stop()
    sh("head --bytes=-32 old.db >digest.db; head --bytes=32 /dev/zero >>digest.db")
    sh.exits(1, "etcdutl snapshot status digest.db", "sha256")
    sh("LC_ALL=C sed -i s/original/Original/g old.db")
    sh.exits(1, "etcdutl check old.db", "old.db is damaged")
    result = json.loads(sh.exits(1, "etcdutl check old.db -w json").stdout)
    assert not result["sound"] and result["db"]["affected"]
    assert any("sha256" in fault for fault in result["db"]["faults"])
    sh("truncate --size=5 archive/*/*/log/*")
    sh.exits(1, "etcdutl archive log archive --from 2", "Warning: skipped")
    sh("rm -r archive/*/*/base")
    sh.exits(1, "etcdutl archive check archive", "nothing to restore")
    sh.exits(0, "etcdutl archive list archive", "no copy of the database to restore from")
