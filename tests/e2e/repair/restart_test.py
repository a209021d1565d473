"""Tests that a server restarts itself as the same program, with the same settings."""

from __future__ import annotations

import os
import shutil
import ssl
from contextlib import suppress
from pathlib import Path

import pytest
from harness.certificates import identity, make_certificate
from harness.client import encoded
from harness.cluster import Cluster
from harness.host import Host
from harness.network import CLIENT_PORT, address
from harness.system import NoAnswer, eventually

from e2e.repair.steps import FINISHED, rot, wait_for_flush

pytestmark = pytest.mark.cluster(restarts=False)


@pytest.fixture
def host(cluster: Cluster, ours: Path) -> Host:
    return cluster.new_host(ours)


def restart_by_damage(cluster: Cluster, host: Host) -> None:
    """Makes the member rebuild its db from its own WAL."""
    repairs = host.count_lines(FINISHED)
    cluster.client.write(host)
    wait_for_flush(cluster, host)
    os.truncate(host.disk.db, 8192)  # The next read gets SIGBUS.

    def is_repaired() -> bool:
        with suppress(NoAnswer):
            cluster.client.read(host)
        return host.count_lines(FINISHED) == repairs + 1

    eventually("the member is repaired", is_repaired)
    cluster.client.expect(host)


def write_config(host: Host, data_dir: Path) -> None:
    (host.root / "config").write_text(
        f"name: {host.name}\n"
        f"data-dir: {data_dir}\n"
        f"listen-client-urls: {host.client_url}\n"
        f"advertise-client-urls: {host.client_url}\n"
        f"listen-peer-urls: {host.peer_url}\n"
    )


def test_keeps_a_replaced_or_deleted_program(cluster: Cluster, host: Host) -> None:
    def name_and_arguments() -> list[str]:
        assert host.service.process
        process = Path(f"/proc/{host.service.process.pid}")
        return [(process / name).read_text() for name in ("comm", "cmdline")]

    host.program = Path(shutil.copy(host.program, host.root / "my-etcd"))
    host.start_with("--max-txn-ops", "7")
    cluster.client.expect(host)
    before = name_and_arguments()
    host.run("install", "/bin/false", host.program)
    restart_by_damage(cluster, host)
    host.program.unlink()
    restart_by_damage(cluster, host)
    assert name_and_arguments() == before


def test_keeps_a_piped_config(cluster: Cluster, host: Host) -> None:
    write_config(host, host.data_dir)
    host.settings_file.write_text("")
    host.wrapper = ["bash", "-c", 'exec "$0" "$@" --config-file <(cat config)']
    host.start()
    restart_by_damage(cluster, host)
    restart_by_damage(cluster, host)


def test_ignores_an_edited_config_file(cluster: Cluster, host: Host) -> None:
    write_config(host, host.data_dir)
    host.start_with(f"--config-file={host.root}/config")
    cluster.client.expect(host)
    write_config(host, host.root / "future")
    restart_by_damage(cluster, host)


def test_ignores_an_edited_flags_directory(cluster: Cluster, host: Host) -> None:
    flags = host.root / "flags"
    flags.mkdir()
    (flags / "max-txn-ops").write_text("7\n")
    host.start_with(f"--flags-dir={flags}")
    cluster.client.expect(host)
    (flags / "max-txn-ops").write_text("broken\n")
    (flags / "wal-dir").write_text(f"{host.root}/future\n")
    restart_by_damage(cluster, host)
    puts = [{"request_put": {"key": encoded(str(key))}} for key in range(8)]
    answer = cluster.client.call(host, "kv/txn", {"success": puts}, done="too many operations")
    assert not answer, "the limit of the first start is gone"


@pytest.mark.cluster(auto_tls=True, restarts=False)
def test_still_reloads_certificates(cluster: Cluster, host: Host) -> None:
    def renew() -> str:
        make_certificate(identity(host.root / "tls"), "/O=test")
        return (host.root / "tls.crt").read_text()

    renew()
    host.configure(AUTO_TLS=None)
    host.start_with(f"--cert-file={host.root}/tls.crt", f"--key-file={host.root}/tls.key")
    restart_by_damage(cluster, host)
    second, port = renew(), (address(host.number), CLIENT_PORT)
    eventually("it shows the new certificate", lambda: ssl.get_server_certificate(port) == second)


def test_never_bootstraps_in_a_restart(cluster: Cluster, host: Host) -> None:
    """The archive counts as a source, so the member restarts though its directory has vanished."""
    host.start_with(f"--archive-to={cluster.work}/archive", "--scrub-interval=0")
    key = cluster.client.write(host)
    wait_for_flush(cluster, host)
    unmounted = host.disk.data.rename(host.disk.root / "unmounted")
    rot(cluster, key, unmounted / "member/snap/db")

    def has_restarted() -> bool:
        # A member that cannot apply a write restarts at once.
        host.attempt("etcdctl", "--command-timeout=2s", "put", str(key), "other", "--prev-kv")
        return host.count_lines("starting an etcd server") == 2

    eventually("the member restarts", has_restarted)
    eventually("it exits", lambda: not host.service.is_running() or host.disk.wal.exists())
    assert not host.disk.wal.exists(), "the member has bootstrapped a cluster"


def test_forces_a_new_cluster_only_once(cluster: Cluster, host: Host, ours: Path) -> None:
    """A forced restart would remove m2 before the order is obeyed, and so void the order."""
    host.start()
    cluster.client.write(host)
    host.crash()
    host.start_with("--force-new-cluster")
    cluster.add_member(host, cluster.new_host(ours))
    recover = "etcdutl", "recover", str(host.data_dir), "--yes"
    eventually("recover succeeds", lambda: host.attempt(*recover).status == 0)
    cluster.client.expect(host)
    assert not host.count_lines("forcing restart member")
