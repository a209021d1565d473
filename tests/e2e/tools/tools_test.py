"""The programs as scripts and containers use them."""

from __future__ import annotations

import os
import re
import shutil
import signal
import time
from contextlib import ExitStack
from pathlib import Path

import pytest
from harness import members
from harness.cluster import Cluster
from harness.disk import mount_tmpfs
from harness.host import Host
from harness.metrics import metrics_of, wait_for_metric
from harness.shell import Job, Shell
from harness.system import as_user

pytestmark = pytest.mark.cluster(restarts=False)

NOBODY = 65534


@pytest.fixture
def host(cluster: Cluster, ours: Path) -> Host:
    """A cluster of one member, which is not started yet."""
    mount_tmpfs(cluster.work)
    made = cluster.new_host(ours)
    members.plan(made)
    return made


@pytest.fixture
def sh(host: Host) -> Shell:
    return Shell(host, timeout_s=240)  # Some commands compute, and Go may compile pprof.


def test_backs_up_as_root(host: Host, sh: Shell) -> None:
    """A script for etcd 3.5 saves, restores and defragments for a server of another user."""
    sh(f"mkdir lone share && cp {host.program} . && chown {NOBODY}:{NOBODY} disk/data")
    host.program = host.root / "etcd"
    host.wrapper = as_user(NOBODY)
    members.start(host)
    sh("etcdctl put a saved")
    sh(f"install -o {NOBODY} -m 640 /dev/null s.db && etcdctl snapshot save s.db")
    assert sh("stat -c '%u %a' s.db") == f"{NOBODY} 640"

    # A share may not support syncing a folder. A failing disk is still an error.
    failing = "strace -f -qq -o /dev/null -P $PWD/share -e inject=fsync:error="
    save = "etcdctl snapshot save share/s.db"
    sh.exits(0, f"{failing}EINVAL {save}", "its folder cannot be synced")
    sh.exits(5, f"{failing}EIO {save}", "input/output error")

    sh("etcdctl put a lost")
    members.stop(host)
    sh("rm -r disk/data/member")
    assert '"revision":2' in sh("ETCDCTL_WRITE_OUT=json etcdctl snapshot status s.db")
    sh(
        "env -u ETCDCTL_ENDPOINTS etcdctl --endpoints https://127.0.0.1:1 --cacert missing.pem"
        " snapshot restore s.db --data-dir disk/data --bump-revision 10 --mark-compacted --name m1"
        f" --initial-cluster m1={host.peer_url} --initial-advertise-peer-urls {host.peer_url}"
    )
    host.disk.db.chmod(0o660)
    sh("etcdctl defrag --data-dir disk/data")
    assert sh(f"stat -c '%u %g %a' {host.disk.db}") == f"{NOBODY} {NOBODY} 660"
    sh(f"install -d -o {NOBODY} -g {NOBODY} archive from-archive")
    host.configure(ARCHIVE_TO="archive")
    members.start(host)
    assert sh("etcdctl get a --print-value-only") == "saved"
    assert '"revision":12' in sh("etcdctl get a -w json")
    sh.retry("etcdutl archive restore archive --name default --data-dir from-archive")
    assert (host.root / "from-archive/member/snap/db").is_file()
    assert sh(f"find from-archive ! -uid {NOBODY}") == ""

    sh("cp $(command -v etcdctl) lone/")
    sh.exits(1, "PATH=/none lone/etcdctl snapshot status s.db", "install etcdutl")


@pytest.mark.sample
def test_names_clients(host: Host, sh: Shell) -> None:
    """`etcdctl clients` names a client, its prefix, its key and its watch, and needs root."""
    members.start(host)
    sh(r"etcdctl put $'/app/jobs/\e[2J\xff' " + "v" * 20_000)
    with sh.background("etcdctl watch --prefix /app/"):
        for _ in range(3):
            body = """-d '{"key":"Zm9v"}'"""
            sh(f"curl -fsS --interface 127.0.0.9 {body} {host.client_url}/v3/kv/range")
        assert " 127.0.0.9 " in sh("etcdctl clients")
        assert (
            '"client":"127.0.0.9","name":"","host":"127.0.0.9","connections":0,'
            '"total":{"requests":3,'
        ) in sh("etcdctl clients -w json")
        assert " /app/jobs/ " in sh("etcdctl clients --by prefix")
        assert r" /app/jobs/\x1b[2J\xff " in sh("etcdctl clients --by key")
        sh.retry("etcdctl clients --watches", " /app0 ")
        assert " 127.0.0.9 " in sh("etcdctl top --count 1 -w table")

        sh("etcdctl user add root:swordfish && etcdctl user add ann:secret && etcdctl auth enable")
        sh.exits(1, "etcdctl --user ann:secret clients", "this needs the role root")
        sh("etcdctl --user root:swordfish get foo")
        assert " root@10.0.1.2 " in sh("etcdctl --user root:swordfish clients")


def test_refuses_endless_input(host: Host, sh: Shell) -> None:
    """It is refused before it fills 256 MiB of address space."""

    def refuses(status: int, text: str, arguments: str, source: str = "cat /dev/zero") -> None:
        sh.exits(status, f"prlimit --as={256 << 20} etcdctl {arguments} < <({source})", text)

    members.start(host)
    refuses(1, "the value is larger than 32 MiB", "put a")
    refuses(3, "the transaction is larger than 32 MiB", "txn")
    refuses(3, "the transaction has more than 65536 lines", "txn", "echo; yes put a b")
    refuses(3, "the line has too many words", "txn", "echo; seq -s ' ' 3000000")
    refuses(3, "the line is larger than 32 MiB", "watch -i")
    refuses(3, r'line 1: expected a JSON object, but found "\x00', "import /dev/zero")
    for text, source in {
        "line 1: the object is larger than 32 MiB": r"""printf '{"key":"'; tr '\0' a </dev/zero""",
        "is larger than 32 MiB": "yes ''",
        "contains an array or object": """printf '{"key":"a","x":['; yes 0,""",
        "too many fields": """printf '{'; seq -f '"%.0f":0,' 2000000; echo '"a":0}'""",
        "prints keys and values in base64": "etcdctl get --prefix '' -w json",
        "line 2: the object is not valid JSON": """echo; echo '{"key":"a",}'""",
    }.items():
        refuses(3, text, "import", source)
    refuses(128, "the password is longer than 64 KiB", "user add ann --interactive=false")
    refuses(1, "the password is longer than 64 KiB", "get a --user ann")
    server = f"prlimit --as={512 << 20} etcd --config-file /dev/zero"
    sh.exits(1, server, "too large for a configuration file")

    # The flag raises the limit, so this value reaches the server.
    put = "etcdctl put a --max-request-bytes 50000000 < <(head -c 40000000 /dev/zero)"
    sh.exits(1, put, "received message larger than max")


def test_exits_on_sigterm_as_the_first_process(host: Host, sh: Shell) -> None:
    """The first process of a container gets no signal for which it has no handler."""

    def terminate(container: Job) -> int:
        outer = container.process.pid
        os.kill(int(Path(f"/proc/{outer}/task/{outer}/children").read_text()), signal.SIGTERM)
        return container.status()

    first = "unshare --pid --fork"
    members.start(host)
    sh("etcdctl put a 1")
    with sh.background(f"{first} etcdctl watch a --rev 1") as container:
        container.wait_for("PUT")
        assert terminate(container) == 143
    job = """sh -c 'trap "exit 7" TERM; echo running; sleep 600 & wait'"""
    with sh.background(f"{first} etcdctl lock job -- {job}") as container:
        container.wait_for("running")
        assert terminate(container) == 7
    assert sh("etcdctl get --prefix job/") == ""

    # This etcdutl waits for a storage that never answers.
    host.service.send(signal.SIGSTOP)
    host.variables.update(AWS_ACCESS_KEY_ID="a", AWS_SECRET_ACCESS_KEY="b")
    storage = f"'s3://bucket?region=here&endpoint={host.client_url}'"
    with sh.background(f"{first} etcdutl archive list {storage}") as container:
        sh.retry("ss -Htn state established dport = :2379", ":2379")
        assert terminate(container) == 143


def test_waits_for_a_late_server(host: Host, sh: Shell) -> None:
    """Commands wait for a server that is starting, and the timeouts limit the wait."""
    commands = ["put a 1", "endpoint health", "endpoint status --cluster", "member list", "defrag"]
    commands += ["lease grant 9", "snapshot save s.db", "top --count 1", "lock job true", "space"]
    commands += ["get a --user ann:pw", "ls"]
    timeouts = "--dial-timeout 1s --command-timeout 500ms"
    with ExitStack() as stack:

        def start_all(program: str) -> list[Job]:
            return [stack.enter_context(sh.background(f"{program} {one}")) for one in commands]

        # Without the flags they would wait for five seconds.
        for client in start_all(f"timeout 4.5 etcdctl {timeouts}"):
            assert client.status() not in (0, 124) and "connection refused" in client.output()
        sh.exits(5, f"etcdctl watch a {timeouts}", "connection refused")
        login = "timeout 4.5 etcdctl watch a --dial-timeout 500ms --user ann:pw"
        sh.exits(2, login, "connection refused")

        clients = start_all("env ETCDCTL_DIAL_TIMEOUT=1m etcdctl")
        time.sleep(1.5)
        members.start(host)
        failures = {
            command: client.output()
            for command, client in zip(commands, clients, strict=True)
            if client.status() != 0
        }

    # A server that accepts connections may not answer yet.
    host.service.send(signal.SIGSTOP)
    sh.exits(5, f"timeout 15 etcdctl watch a {timeouts}", "no answer")
    assert not failures


def test_waits_for_a_server_that_opens_its_ports_slowly(host: Host, sh: Shell) -> None:
    """At its first start, the server tries its ports. That must not reset a waiting client."""
    delay = "strace -D -qq -o /dev/null -e trace=listen -e inject=listen:delay_exit=500000"
    host.wrapper = delay.split()
    with sh.background("etcdctl space --dial-timeout 1m --command-timeout 1m") as client:
        members.start(host)
        assert client.status() == 0, client.output()


def test_maintains_a_learner_with_users(cluster: Cluster, host: Host, sh: Shell) -> None:
    learner = cluster.new_host(host.program)
    members.start(host)
    sh(f"etcdctl member add m2 --learner --peer-urls {learner.peer_url}")
    members.plan(host, learner, INITIAL_CLUSTER_STATE="existing")
    members.start(learner)
    sh("echo 'two words' | etcdctl user add root --interactive=false && etcdctl auth enable")
    for command in ("defrag", "endpoint health", "endpoint hashkv"):
        sh.exits(0, f"ETCDCTL_USER='root:two words' etcdctl {command} --cluster", "10.0.2.2:2379")

    # The learner keeps naming its leader after the only voter has died.
    sh("etcdctl --user 'root:two words' auth disable")
    Shell(learner).retry("etcdctl endpoint health")
    host.crash()
    Shell(learner).exits(1, "etcdctl endpoint health --command-timeout 1s", "is unhealthy")


def test_syncs_only_at_a_stop_with_no_fsync(host: Host, sh: Shell) -> None:
    """A process that is killed still loses nothing."""
    calls = "fsync,fdatasync,sync_file_range,syncfs,sync,msync"
    strace = f"strace -D -f -qq -y --seccomp-bpf -e signal=none -e trace={calls} -o"
    host.flags = ["--unsafe-no-fsync", "--wal-dir", "wal"]
    host.wrapper = [*strace.split(), "until-kill"]
    members.start(host)
    sh("""seq -f '{"key":"k%g","value":""}' 1000 | etcdctl import --command-timeout 1m""")
    sh("etcdctl defrag --command-timeout 1m")
    # At its start the server asks the sandbox, with descriptor -1, whether a call is allowed.
    assert sh("sed '/ sync_file_range(-1,/d' until-kill") == ""
    assert metrics_of(host)["etcdpp_unsafe_no_fsync"] == 1
    assert re.search('"warn".*--unsafe-no-fsync is set', host.log.read_text())
    host.crash()

    host.wrapper[-1] = "until-stop"
    members.start(host)
    assert len(sh("etcdctl export").splitlines()) == 1000
    members.stop(host)
    sh.retry(r"grep 'fsync(.*/wal/.*\.wal>' until-stop")
    sh.retry("grep 'fsync(.*/member/snap/db>' until-stop")


@pytest.mark.skipif(not shutil.which("go"), reason="needs Go")
def test_names_functions_in_profiles(host: Host, sh: Shell) -> None:
    """`go tool pprof` reads a busy server, as it is packaged, without having its file."""
    pages = f"{host.client_url}/debug/pprof"
    top = f"HOME={Path.home()} PPROF_TMPDIR=$PWD go tool pprof -top -nodefraction 0"
    write_packaged = (
        "import pathlib, sys; from pack.release import read_release; "
        "sys.stdout.buffer.write(read_release(pathlib.Path(sys.argv[1])).programs['etcd'])"
    )
    python = f"HOME={Path.home()} PYTHONPATH={Path(__file__).parents[3]}/packaging python3 -B"
    sh(f'{python} -c "{write_packaged}" {host.program.parent} >etcd && chmod +x etcd')
    host.program = host.root / "etcd"
    members.start(host)
    sh.exits(22, f"curl -fsS {pages}/heap", "404")
    members.stop(host)
    host.flags = ["--enable-pprof", "--discovery-password", "swordfish"]
    members.start(host)
    host.program.unlink()

    sh(f"{top} -help")  # The load would fill the db while Go compiles.
    batch = """seq -f '{"key":"'$((++i))'-%g","value":"v"}' 10000"""
    keys = f"i=0; until [[ -e enough ]]; do {batch}; done"
    with sh.background(f"{keys} | etcdctl import --command-timeout 1m") as load:
        cpu = sh(f"{top} -sample_index samples '{pages}/profile?seconds=3'")
        heap = sh(f"{top} {pages}/heap")
        sh("touch enough")
        assert load.status() == 0  # etcdctl fails if any of its puts fails.

    # pprof shows samples without a name as [etcd].
    (total,) = map(int, re.findall(r"^Showing nodes.* of (\d+) total", cpu, re.MULTILINE))
    rows = re.findall(r"^ *(\d+) +\S+% +\S+% +\d+ +\S+% +(\S+)", cpu, re.MULTILINE)
    named = sum(int(count) for count, name in rows if name not in ("[etcd]", "<unknown>"))
    assert total > 0 and named >= 0.95 * total
    assert " etcd::node::" in cpu and " etcd::mvcc::" in heap
    assert "pprof::Symbols" not in heap and "prof_backtrace" not in heap

    # A client that leaves ends its profile, which would take 30 seconds.
    sh.exits(28, f"curl -sS --max-time 0.3 {pages}/profile", "timed out")
    Shell(host, timeout_s=25).retry(f"curl -fsS -o /dev/null '{pages}/profile?seconds=1'")
    sh.exits(0, f"curl -sS {pages}/goroutine", "Unknown profile")
    command_line = sh(f"curl -fsS {pages}/cmdline")
    assert "--enable-pprof" in command_line.split("\0") and "swordfish" not in command_line

    # The gRPC proxy has the same pages.
    members.stop(host)
    with sh.background("etcd grpc-proxy start --listen-addr 10.0.1.2:2379 --enable-pprof"):
        sh.retry(f"curl -fsS {pages}/cmdline")
        assert "Showing nodes" in sh(f"{top} {pages}/heap")


def test_gives_up_on_a_first_renewal_without_a_quorum(cluster: Cluster, ours: Path) -> None:
    host, other = cluster.bootstrap(ours, ours)
    lease = int(cluster.client.call(host, "lease/grant", {"TTL": 600})["ID"])
    other.crash()
    wait_for_metric(host, "etcd_server_has_leader", 0)
    renew = ("etcdctl", "lease", "keep-alive", f"{lease:x}")
    host.refuses("no leader", *renew, "--once", status=2)
    host.refuses("Error: ", *renew, "--command-timeout=1s", status=2)


def test_moves_the_leadership_to_a_member_by_its_name(cluster: Cluster, ours: Path) -> None:
    hosts = cluster.bootstrap(ours, ours)
    sh = Shell(hosts[0])
    move = f"etcdctl --endpoints {','.join(host.client_url for host in hosts)} move-leader"
    for name in ("m2", "m1"):
        sh.retry(f"{move} {name}", "Leadership transferred")
        sh.retry("etcdctl top --count 1", f"{name}\trole=leader")
    sh.exits(128, f"{move} m3", "one of the names m1, m2")
