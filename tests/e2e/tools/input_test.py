"""The tools use all of their input, or say why they cannot."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)

TXN = 'version("none") = "0"\n\nput a "two words"\nput b 2\n\nput a failed\n\n'


@pytest.fixture
def host(cluster: Cluster, ours: Path) -> Host:
    return cluster.bootstrap(ours)[0]


def as_people_save(text: str) -> dict[str, bytes]:
    forms = {
        "plain": text,
        "CRLF": text.replace("\n", "\r\n"),
        "CR": text.replace("\n", "\r"),
        "byte order mark": "\ufeff" + text,
        "trailing spaces": text.replace("\n", " \t\n"),
        "empty lines at the end": text + "\n\n \n",
        "no empty line at the end": text.rstrip() + "\n",
    }
    return {name: form.encode() for name, form in forms.items()}


def commands_below(sh: Shell, command: str) -> Iterator[str]:
    listed = sh(f"{command.replace(' ', ' __complete ', 1)} ''".strip()).splitlines()
    names = [line.split("\t")[0] for line in listed if "\t" in line and line[0] != "-"]
    if not names:
        yield command
    for name in names:
        yield from commands_below(sh, f"{command} {name}")


def test_refuses_surplus_arguments_in_every_command(host: Host) -> None:
    sh = Shell(host)
    commands = [one for tool in ("etcdctl ", "etcdutl ") for one in commands_below(sh, tool)]
    assert len(commands) > 70
    for command in commands:
        if not re.search(r" (help|init|lock|put-back|renew)\b", command):  # These take any number.
            outcome = sh.attempt(f"{command} 1 2 3 4 5")
            assert outcome.status != 0, command
            assert re.search("argument|arg.s|required flag|not provided|requires", outcome.text), (
                f"{command}: {outcome}"
            )


def test_says_what_a_surplus_argument_probably_means(host: Host) -> None:
    sh = Shell(host)
    sh.exits(128, "etcdctl put greeting hello world", '"world": quote')
    sh.exits(128, "etcdctl endpoint health m2:2379", "--endpoints")
    sh.exits(128, "etcdctl defrag --cluster false", "--flag=false")
    sh.exits(128, "etcdctl watch a echo changed", "put -- before a command")
    sh.exits(128, "etcdctl watch -i a", "type `watch KEY`")
    assert sh("etcdctl get --prefix ''") == ""


def test_keeps_the_end_of_a_permission_from_the_empty_key(host: Host) -> None:
    sh = Shell(host)
    sh("etcdctl role add reader; etcdctl role grant-permission reader read '' z")
    (granted,) = json.loads(sh("etcdctl role get reader -w json"))["perm"]
    assert granted == {"key": "AA==", "range_end": "eg=="}
    sh.exits(128, "etcdctl role grant-permission reader read '' z --prefix", "unexpected endkey")
    sh("etcdctl role revoke-permission reader '' z")


def test_reads_a_transaction_as_people_save_it(host: Host) -> None:
    sh = Shell(host)
    for name, saved in as_people_save(TXN).items():
        (host.root / "txn").write_bytes(saved)
        sh("etcdctl del --prefix ''; etcdctl txn <txn")
        assert sh("etcdctl get --prefix '' --print-value-only") == "two words\n2", name
    sh.exits(0, r"printf '\nput a 1\n' | etcdctl txn", "SUCCESS")
    sh.exits(0, r"printf '\nput a 1\n\nput b 1\n' | etcdctl txn", "Warning")
    misplaced = r"""printf 'value("a") = "1"\n\n\nput b 1\n' | etcdctl txn"""
    sh.exits(0, misplaced, "No request has run")
    open_pipe = r"mkfifo pipe; exec 3<>pipe; printf '\nput a 1\n\n\n' >&3; etcdctl txn <pipe"
    sh.exits(0, open_pipe, "SUCCESS")


def test_runs_no_part_of_a_doubtful_transaction(host: Host) -> None:
    sh = Shell(host)
    for text, message in {
        TXN.replace("\n\n", "\n\n\n", 1).encode(): "line 7 follows the end",
        (TXN + "\nput c 3").encode(): "line 9 follows the end",
        b"\n\nput a 1\n": "never run",
        b"\nput a 1\nput b 12": "EOF within line 3",
        b'\nput a {"size": 1}\n': "unexpected argument",
        b'mod("a") = "0" && mod("b") = "7"\n\nput a 1\n': "its own line",
        TXN.encode("utf-16"): "UTF-16",
        b"\n": "EOF",
    }.items():
        (host.root / "txn").write_bytes(text)
        sh.exits(3, "etcdctl txn <txn", message)
    sh.exits(128, r"{ printf '\nput a\n'; seq -f 'put k%g v' 99999; } >txn; etcdctl txn <txn")
    sh.exits(3, r"{ printf '\nput a 1\n\n\n'; sleep 0.2; echo put b 2; } | etcdctl txn", "line 5")
    assert sh("etcdctl get --prefix ''") == ""


def test_names_the_cause_if_a_snapshot_is_packed(host: Host) -> None:
    sh = Shell(host)
    sh("etcdctl snapshot save s.db; gzip -k s.db; tar -cf s.tar s.db; touch empty.db")
    causes = {"s.db.gz": "gunzip", "s.tar": "tar -xf", "empty.db": "empty", "<(cat s.db)": "pipe"}
    for file, cause in causes.items():
        for command in (
            "snapshot status",
            "snapshot restore --data-dir new",
            "snapshot restore --data-dir new --skip-hash-check",
            "hashkv",
            "space",
            "check",
            "export --from",
            "put-back key --from",
        ):
            sh.refuses(f"etcdutl {command} {file}", cause)
    assert not (host.root / "new").exists()


def test_reads_settings_from_a_file_of_flags(host: Host) -> None:
    sh = Shell(host)
    sh("etcdctl snapshot save s.db")
    restore = "etcdutl snapshot restore s.db --settings-from flags"
    restore += " --bump-revision 1000 --mark-compacted"
    flags = f'# etcd\n\n--name default \\\n--data-dir="{host.root}/new dir"\n--log-level=info # why\n'
    for name, saved in as_people_save(flags).items():
        (host.root / "flags").write_bytes(saved)
        sh(f"rm -rf 'new dir'; {restore} --initial-cluster default=http://localhost:2380")
        assert (host.root / "new dir/member/snap/db").exists(), name
    (host.root / "flags").write_text("--name=a\n--data-dir=${SNAP_COMMON}/etcd\n")
    sh.exits(1, restore, "line 2 of the flags has a variable")


def test_reads_a_password_as_people_save_it(host: Host) -> None:
    sh = Shell(host)
    sh(r"printf '\xef\xbb\xbfsecret\r\n' | etcdctl user add root --interactive=false")
    sh.exits(0, "echo 'secret ' | etcdctl user add ann --interactive=false", "Warning")
    sh.exits(128, r"printf '\xff\xfes\0\n\0' | etcdctl user add bob --interactive=false", "UTF-16")
    sh("etcdctl auth enable; etcdctl --user root:secret get a")


def test_warns_of_a_space_in_the_root_password(cluster: Cluster, ours: Path) -> None:
    host = cluster.new_host(ours)
    (host.root / "password").write_text("secret \n")
    host.configure(ROOT_PASSWORD_FILE=str(host.root / "password"), BCRYPT_COST="4")
    host.start()
    host.wait_for_line("--root-password-file begins or ends with a space")
