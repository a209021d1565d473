"""Accidents with an archive, with real servers and etcdutl."""

from __future__ import annotations

import fcntl
import json
import os
import re
import signal
from pathlib import Path

import pytest
from harness import members
from harness.cluster import Cluster
from harness.metrics import metrics_of
from harness.shell import Shell
from harness.system import eventually

pytestmark = pytest.mark.cluster(restarts=False)

CHECK = "etcdutl archive check archive"
GET = "etcdutl archive get archive --print-value-only"
LOG = "etcdutl archive log archive"
REMOVE = "etcdutl archive remove archive"
RESTORE = "etcdutl archive restore archive --name default --data-dir"


class Server:
    """One host that starts on various data directories. Its log begins anew at each start."""

    def __init__(self, sh: Shell) -> None:
        self.sh, self.host = sh, sh.host

    def start(self, data_dir: str, *flags: str) -> None:
        self.host.log.write_text("")
        self.host.flags = ["--data-dir", data_dir, *flags]
        members.start(self.host)
        self.logs("ready to serve client requests")

    def start_archiving(self, data_dir: str, *flags: str) -> None:
        self.start(data_dir, "--archive-to", "archive", *flags)
        self.logs('"archiving"')
        self.sh.retry("etcdutl archive list archive")

    def start_with_copy(self, data_dir: str, *flags: str) -> None:
        self.start_archiving(data_dir, *flags)
        self.logs("stored a copy")

    def stop(self) -> None:
        members.stop(self.host, timeout_s=90)

    def logs(self, text: str, times: int = 1) -> None:
        eventually(f"the server logs {text}", lambda: self.host.count_lines(text) >= times)

    def put(self, key: str, value: str = "value") -> None:
        """Returns when a log file of the archive has the change."""
        self.sh(f"etcdctl put {key} {value}")
        self.sh.retry(f"{LOG} {key} --accept-less", key)


@pytest.fixture
def sh(cluster: Cluster, ours: Path) -> Shell:
    """The member has the default name and peer URL, as a restore gives them."""
    host = cluster.new_host(ours)
    host.configure(NAME=None, DATA_DIR=None)
    host.configure(LISTEN_PEER_URLS=None, INITIAL_ADVERTISE_PEER_URLS=None)
    host.variables["ETCDCTL_COMMAND_TIMEOUT"] = "30s"
    return Shell(host)


@pytest.fixture
def server(sh: Shell) -> Server:
    return Server(sh)


def histories(sh: Shell) -> list[str]:
    """The choices that a restore offers when it refuses."""
    return re.findall(r"--history ([0-9a-f]+) ", sh.refuses(f"{RESTORE} new", "several histories"))


@pytest.mark.sample
def test_keeps_the_history_of_an_emptied_member(sh: Shell, server: Server) -> None:
    server.start_with_copy("data")
    server.put("key", "real")
    server.stop()
    sh("rm -r data")
    server.start("data")  # With --archive-to, the member would not bootstrap.
    server.stop()
    server.start_with_copy("data")
    assert re.search('"level":"error".*another history', server.host.log.read_text())
    assert metrics_of(server.host)["etcdpp_archive_foreign_histories"] == 1
    server.stop()
    sh.refuses(CHECK, "several histories")
    real, empty = histories(sh)
    assert sh(f"{GET} key --at newest --history {real}") == "real"
    sh.refuses(f"{REMOVE} --write", "choose the history")
    assert "Nothing was removed" in sh(f"{REMOVE} --history {empty}")
    sh(f"{REMOVE} --history {empty} --write")
    sh.refuses(f"{REMOVE} --history {real} --write", "only history")
    assert "Restored revision 2 " in sh(f"{RESTORE} new")


def test_keeps_both_histories_of_a_reverted_machine(sh: Shell, server: Server) -> None:
    server.start_with_copy("data")
    server.put("common")
    server.stop()
    sh("cp -a data earlier")
    server.start_archiving("data")
    server.put("lost")
    server.stop()
    server.start("earlier", "--archive-to", "archive")
    server.put("other")
    server.logs("another history")
    server.stop()
    logs = [sh(f"{LOG} --history {history}") for history in histories(sh)]
    keys = [[line.split()[3] for line in log.splitlines()] for log in logs]
    assert ["common", "lost"] in keys
    assert ["common"] in keys or ["common", "other"] in keys


def test_notices_a_copy_that_ran_without_archive(sh: Shell, server: Server) -> None:
    """The copy's list of writers is from before the crash, and its log has grown since."""
    server.start_with_copy("data")
    server.put("common")
    index = json.loads(sh("etcdctl endpoint status -w json"))[0]["Status"]["raftIndex"]
    server.host.crash()
    assert '"live":true' in sh("cat data/member/archive.json")
    sh("cp -a data copy")
    server.start_archiving("data")
    server.put("original")
    server.stop()
    writers = json.loads(sh("cat data/member/archive.json"))["writers"]
    assert index in [writer["index"] for writer in writers]
    server.start("copy")
    for key in ("one", "two", "three", "four"):
        sh(f"etcdctl put {key} value")
    server.stop()
    server.start_archiving("copy")
    server.logs("another history")
    server.stop()
    sh.refuses(f"{RESTORE} new", "several histories")


def test_reads_from_containers_that_share_a_temporary_folder(sh: Shell, server: Server) -> None:
    """Each command is process 1 of its container."""
    server.start("data")
    sh("etcdctl put key value")
    server.stop()
    server.start_with_copy("data")
    server.stop()
    get = f"TMPDIR=$PWD unshare --pid --fork {GET} key --at newest"
    assert sh(f"seq 100 | xargs -P8 -I{{}} env {get}").split() == ["value"] * 100


def test_refills_a_disk_that_is_mounted_late(sh: Shell, server: Server) -> None:
    sh("mkdir archive")
    server.start_with_copy("data")
    sh("mount -t tmpfs late archive")
    server.put("key")
    sh.retry(f"{RESTORE} new")
    server.logs("files are missing in the archive")


def test_writes_nothing_below_a_missing_mount(sh: Shell, server: Server) -> None:
    sh("mkdir archive aside; mount -t tmpfs disk aside; mount --bind aside archive")
    server.start_with_copy("data")
    server.put("key1")
    server.stop()
    sh("umount archive")
    for _ in range(2):
        server.start("data", "--archive-to", "archive")
        server.logs("is not mounted")
        server.stop()
    server.start("data", "--archive-to", "archive")
    sh("etcdctl put key2 value")
    server.logs("is not mounted")
    assert not sh("ls archive")
    sh("mount --bind aside archive")
    sh.retry(f"{GET} key2 --at newest", "value")
    server.stop()
    sh("umount archive")
    server.start("data", "--archive-to", "archive/local")
    server.logs("stored a copy")


def test_expects_the_mounts_of_fstab_at_its_first_start(sh: Shell, server: Server) -> None:
    sh('mkdir archive; echo "disk $PWD/archive tmpfs nofail 0 0" >fstab')
    bind = 'mount --bind fstab /etc/fstab && exec "$0" "$@"'
    server.start("data")
    server.stop()
    server.host.wrapper = ["unshare", "--mount", "sh", "-c", bind]
    server.start("data", "--archive-to", "archive/etcd")
    server.logs("is not mounted")
    assert not sh("ls archive")


@pytest.mark.parametrize(
    ("command", "result"),
    [
        (f"{RESTORE} new", "Restored revision 7 "),
        (f"{RESTORE} new --accept-less", "Restored revision 7 "),
        (f"{RESTORE} new --copy copy", "Restored revision 7 "),
        (CHECK, "restores up to revision 7 "),
    ],
)
def test_reads_files_that_are_merged_meanwhile(
    sh: Shell, server: Server, command: str, result: str
) -> None:
    """The tool has listed the files, and waits for a lease on the full copy."""
    server.start_with_copy("data")
    for number in range(6):
        server.put(f"key{number}")
    server.stop()
    archive = server.host.root / "archive"
    parts = sorted(archive.glob("*/*/log/*.zst"))[-4:]
    name = parts[0].name.split("-")[0] + "-" + parts[-1].name.split("-", 1)[1]
    previous = signal.signal(signal.SIGIO, signal.SIG_IGN)
    with next(archive.rglob("base.json")).open("rb") as held:
        fcntl.fcntl(held, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        with sh.background(command) as tool:
            eventually(
                "the tool opens the full copy",
                lambda: fcntl.fcntl(held, fcntl.F_GETLEASE) != fcntl.F_WRLCK,
            )
            signal.signal(signal.SIGIO, previous)
            parts[0].with_name(name).write_bytes(b"".join(part.read_bytes() for part in parts))
            for part in parts:
                part.unlink()
            held.close()
            assert tool.status() == 0 and result in tool.output()


def test_continues_after_restores(sh: Shell, server: Server) -> None:
    server.start_with_copy("data")
    server.put("key1", "old")
    server.put("key2", "new")
    server.stop()
    sh("ETCD_DATA_DIR=$PWD/data etcdutl archive restore archive --settings-from environment")
    server.start_with_copy("data")
    server.put("key3", "later")
    server.stop()
    assert sh(f"{GET} key3 --at newest") == "later"
    assert sum("key" in line for line in sh(f"{LOG} key --accept-less").splitlines()) == 3
    sh(f"{RESTORE} drill")
    server.start_with_copy("drill")
    server.stop()
    sh.refuses(f"{RESTORE} new", "several clusters")
    assert sh.attempt(CHECK).stdout.count("The archive restores up to") == 3


def test_trusts_a_copy_of_the_compact_revision(sh: Shell, server: Server) -> None:
    server.start_with_copy("data", "--archive-base-interval", "2s")
    sh("etcdctl put key old && etcdctl put key new && etcdctl compact --physical 3")
    server.logs("stored a copy", times=server.host.count_lines("stored a copy") + 2)
    server.stop()
    newest = max(server.host.root.glob("archive/*/*/base/*/base.json"))
    assert "hashKV" in newest.read_text()
    sh(CHECK)
    assert "Warning" not in sh.exits(0, f"{RESTORE} new", "Restored revision 3 ").text


def test_reports_missing_and_damaged_files(sh: Shell, server: Server) -> None:
    server.start_with_copy("data", "--archive-base-interval", "2s")
    server.put("key1")
    server.logs("stored a copy", times=server.host.count_lines("stored a copy") + 1)
    server.stop()
    server.start_archiving("data")
    for key in ("key2", "key3", "key4"):
        server.put(key)
    server.stop()
    os.truncate(max(server.host.root.glob("archive/*/*/base/*/000000.zst")), 100)
    assert "Restored revision 5 " in sh.exits(0, f"{RESTORE} whole", "Warning: skipped").text
    sh.refuses(CHECK, "does not restore")
    sh("rm archive/*/*/log/*-0000000000000004-2*")
    for line in (f"{RESTORE} new", CHECK, LOG, f"{GET} key4 --at newest"):
        sh.refuses(line, "files are missing")
    less = sh.exits(0, f"{RESTORE} new --accept-less", "Warning: this is not the state")
    assert "Restored revision 3 " in less.text
    sh.refuses(f"{GET} key1 --at $(date -d '+1 hour' -Ins)", "has a gap")


@pytest.mark.sample
def test_turns_encryption_on(sh: Shell, server: Server) -> None:
    server.start_with_copy("data")
    server.put("key", "plain")
    server.stop()
    sh("age-keygen -o key")
    key_file = str(server.host.root / "key")
    server.host.configure(ARCHIVE_KEY_FILE=key_file)
    server.host.variables["ETCD_ARCHIVE_KEY_FILE"] = key_file
    server.start_with_copy("data")
    sh("etcdctl put key encrypted")
    server.stop()
    assert sh(f"{GET} key --at newest") == "encrypted"
    sh(CHECK)
    sh.refuses(f"{RESTORE} new --key-file=", "is encrypted")
    assert sh(f"{GET} key --at 2 --key-file= --accept-less") == "plain"


@pytest.mark.sample
def test_restores_from_a_standing_copy(sh: Shell, server: Server) -> None:
    server.start_with_copy("data")
    server.put("key1")
    server.put("key2")
    server.stop()
    with sh.background("etcdutl archive follow archive --copy copy --interval 1ms") as follower:
        for turn in range(6):
            sh.retry("test -e copy/base")
            assert "Restored revision 3 " in sh(f"{RESTORE} new{turn} --copy copy")
        sh.retry("test -e copy/base")
        assert follower.process.poll() is None
        follower.process.terminate()
        follower.status()
    sh("rm archive/*/*/log/*-0000000000000003-2*")
    sh.refuses(f"{RESTORE} new --copy copy", "ahead of the archive")


def test_says_what_to_do_if_the_standing_copy_is_damaged(sh: Shell, server: Server) -> None:
    server.start_with_copy("data")
    sh("for n in $(seq 10 39); do etcdctl put key$n SOUND$n$(printf %02000d 0); done")
    server.put("last")
    server.stop()
    with sh.background("etcdutl archive follow archive --copy copy --interval 1h") as follower:
        follower.wait_for("follows the archive")
    sh("sed -i s/SOUND20/WRONG20/g copy/db")
    sh.refuses(f"{RESTORE} new --copy copy", "restore without --copy")
    sh(f"{RESTORE} new")
    server.start("new")
    assert sh("etcdctl get key20 --print-value-only").startswith("SOUND20")


def test_offers_and_keeps_a_standing_copy_that_spans_a_gap(sh: Shell, server: Server) -> None:
    server.start_with_copy("data")
    for key in ("key1", "key2", "key3"):
        server.put(key)
    server.stop()
    with sh.background("etcdutl archive follow archive --copy copy --interval 1h") as follower:
        follower.wait_for("follows the archive")
    sh("rm archive/*/*/log/*-0000000000000003-2*; chown 1234 copy")
    sh.refuses("etcdutl archive restore lost --name default --data-dir new --copy copy", "copy/db")
    refusal = sh.refuses(f"{RESTORE} new --copy copy", "copy/db has revision 4")
    assert sh("stat -c %u copy/* | uniq") == "1234"
    sh(re.findall("etcdutl snapshot restore .*", refusal)[0] + " --data-dir whole")
    sh.exits(0, f"{RESTORE} new --copy copy --accept-less", "copy/db.kept-1")
    assert json.loads(sh("etcdutl snapshot status copy/db.kept-1 -w json"))["revision"] == 4
    server.start("whole")
    assert sh("etcdctl get key3 --print-value-only") == "value"


def test_keeps_the_standing_copy_of_a_lost_cluster(sh: Shell, server: Server) -> None:
    server.start_with_copy("data")
    server.put("key")
    server.stop()
    with sh.background("etcdutl archive follow archive --copy copy --interval 100ms") as follower:
        follower.wait_for("follows the archive")
        sh("mv archive lost")
        server.start_with_copy("empty")
        follower.wait_for("copy/db.kept-1")
        sh.retry("etcdutl snapshot status copy/db -w json", '"totalKey":0')
        assert follower.process.poll() is None
    assert json.loads(sh("etcdutl snapshot status copy/db.kept-1 -w json"))["revision"] == 2
    server.stop()
    sh.exits(0, f"{RESTORE} new --copy copy", "revision 2 is kept as copy/db.kept-1")


def test_restores_with_settings_from_a_pipe(sh: Shell, server: Server) -> None:
    server.start_with_copy("data")
    server.put("key")
    server.stop()
    settings = "<(echo ETCD_DATA_DIR=data; echo ETCD_ARCHIVE_TO=archive)"
    assert "Restored revision 2 " in sh(f"etcdutl archive restore --settings-from {settings}")


def test_restores_a_small_db_from_much_history(sh: Shell, server: Server) -> None:
    value = "x" * 500_000
    server.start_with_copy("data")
    for _ in range(40):
        server.host.run("etcdctl", "put", "key", stdin=value)
    server.put("last")
    server.stop()
    assert "Restored revision 42 " in sh(f"{RESTORE} new")
    sh(f"{RESTORE} from-copy --copy copy")
    for data_dir in ("new", "from-copy"):
        # The quota counts this size. The file may be longer, by free space at its end.
        status = json.loads(sh(f"etcdutl snapshot status {data_dir}/member/snap/db -w json"))
        assert status["totalSize"] < 4_000_000
    server.start("new")
    assert sh("etcdctl get key --print-value-only") == value


@pytest.mark.skipif(not os.access("/dev/fuse", os.W_OK), reason="needs /dev/fuse")
def test_serves_and_stops_while_the_archive_hangs(sh: Shell, server: Server) -> None:
    """A FUSE mount that no process serves hangs like a hard NFS mount whose server is gone."""
    sh("mkdir share")
    server.start("data", "--archive-to", "share/etcd")
    server.logs("stored a copy")
    mount = "mount -i -t fuse -o fd=7,rootmode=40000,user_id=0,group_id=0 hanging share"
    with sh.background(f"exec 7<>/dev/fuse; {mount}; echo mounted; sleep infinity") as holder:
        holder.wait_for("mounted\n")
        sh("etcdctl put key value")
        server.stop()
        server.start("data", "--archive-to", "share/etcd")
        sh("etcdctl put key value")
        server.stop()
