"""`etcdutl init` and `etcdutl cert`. The manual's test runs the commands that they print."""

from __future__ import annotations

import json
import shutil
from contextlib import closing
from pathlib import Path

import pytest
from e2e.tools.secure_site import Site, as_client, copy_files
from harness.cluster import Cluster
from harness.control_plane import ControlPlane
from harness.host import Host
from harness.shell import Shell
from harness.system import eventually, run

pytestmark = pytest.mark.cluster(restarts=False)

CHECKSUMS = "find . -type f -exec cksum {} + | sort; find . | sort"


def lose_disks(*hosts: Host) -> None:
    for host in hosts:
        host.crash()
        shutil.rmtree(host.data_dir / "member")
    for host in hosts:
        host.start()


@pytest.mark.parametrize("count", [1, 3])
def test_starts_no_empty_cluster_after_the_loss_of_disks(
    cluster: Cluster, ours: Path, count: int
) -> None:
    site = Site(cluster, *[ours] * count)
    site.bootstrap()
    if count > 1:
        last = site.hosts[-1]
        lose_disks(last)
        site.sh.retry("test $(etcdctl member list | grep -c ', started, .*false$') = 3")
        site.sh.retry(f"ETCDCTL_ENDPOINTS={last.client_url} etcdctl get greeting", "hello")
    lose_disks(*site.hosts)
    first = site.hosts[0]

    def has_given_up() -> bool:
        return not first.service.is_running() or first.count_lines("still cannot start") > 0

    eventually("the member exits, or says that it waits", has_given_up)
    site.sh.refuses("etcdctl get greeting --command-timeout 1s", "Error")
    assert not any(list(host.data_dir.glob("member/wal/*.wal")) for host in site.hosts)


@pytest.mark.parametrize("server", ["ours", "theirs"])
def test_refuses_a_revoked_client_and_keeps_the_operator(
    cluster: Cluster, theirs: Path, request: pytest.FixtureRequest, server: str
) -> None:
    site = Site(cluster, *[request.getfixturevalue(server)] * 3)
    site.bootstrap()
    sh, ctl = site.sh, f"{theirs.with_name('etcdctl')} --command-timeout 2s"
    sh("etcdutl cert add-client cluster app; cp -r cluster/app first; etcdutl cert renew cluster app")
    sh("cp -r cluster/app second")
    for folder in ("first", "second"):
        sh.retry(f"{as_client(folder)} {ctl} get greeting", "hello")
    peer = f"curl -fsS --http1.1 --cacert etc/ca.crt {site.hosts[1].peer_url}/version"
    sh(f"{peer} --cert etc/m1.crt --key etc/m1.key")
    sh.refuses(f"{peer} --cert first/app.crt --key first/app.key", "curl")

    sh("etcdutl cert revoke cluster app; etcdutl cert add-client cluster app")
    site.install(*site.hosts)
    for folder in ("first", "second"):
        sh.refuses(f"{as_client(folder)} {ctl} get greeting", "Error")
    assert any(host.count_lines(" revoked") for host in site.hosts)
    sh.retry(f"{as_client('cluster/app')} {ctl} get greeting", "hello")

    sh("etcdctl user add root --no-password; etcdctl auth enable")
    sh.retry(f"{ctl} get greeting", "hello")
    sh.refuses(f"{as_client('cluster/app')} etcdctl get greeting", "permission denied")


def test_rotates_the_ca_without_a_failed_call(cluster: Cluster, ours: Path) -> None:
    site = Site(cluster, ours, ours, ours)
    site.bootstrap()
    sh, root = site.sh, site.hosts[0].root
    sh("etcdutl cert add-client cluster app; cp -r cluster/app old; cp -r cluster/app app")
    # Each call makes a new connection.
    calls = f"while {as_client('app')} etcdctl put key value; do sleep 0.05; done"
    with sh.background(calls) as load:

        def wait_for_calls() -> None:
            count = load.output().count("OK")
            eventually("more calls", lambda: load.output().count("OK") > count + 5, 30)

        for step in ("trust", "clients", "members", "finish"):
            printed = sh(f"etcdutl cert rotate cluster {step}")
            if step != "finish":
                assert sh(f"etcdutl cert rotate cluster {step}").count("\n") == printed.count("\n")
            copy_files(site.directory / "app", root / "app")
            for host in site.hosts:
                site.install(host)
                wait_for_calls()
    site.restart_in_turn()
    sh.refuses(f"{as_client('old')} etcdctl get key --command-timeout 1s", "Error")


def test_serves_at_an_ipv6_address(cluster: Cluster, ours: Path) -> None:
    host = cluster.new_host(ours)
    sh = Shell(host)
    sh("etcdutl init cluster one=::1; sed -i 's|/etc/etcd|cluster/one|g' cluster/one/etcd*")
    start = "set -a; . cluster/one/etcd.default; ETCD_INITIAL_CLUSTER_STATE=new exec etcd"
    with sh.background(start):
        sh.retry(". cluster/one/etcdctl.env; etcdctl member list", "https://[::1]:2380")


def test_makes_an_archive_key_that_age_reads(cluster: Cluster, ours: Path) -> None:
    sh = Shell(cluster.new_host(ours))
    sh("etcdutl init cluster a=a b=b --archive-to 's3://bucket/a?region=x&endpoint=https://s'")
    public = sh("age-keygen -y cluster/archive.key")
    assert public.startswith("age1") and public in sh("cat cluster/b/archive.key")
    assert sh(". cluster/a/etcd.default; echo $ETCD_ARCHIVE_TO").endswith("x&endpoint=https://s")
    assert sh("find cluster -name '*.key' -perm /077; find cluster/*/ -name ca.key") == ""


@pytest.mark.parametrize("kind", ["rsa:2048", "ec -pkeyopt ec_paramgen_curve:P-256", "ed25519"])
def test_takes_over_the_ca_of_another_tool(cluster: Cluster, ours: Path, kind: str) -> None:
    host = cluster.new_host(ours)
    sh = Shell(host)
    sh(f"""mkdir pki; cd pki; new='openssl req -x509 -newkey {kind} -nodes'
        $new -subj /CN=etcd-ca -days 900 -keyout ca.key -out ca.crt
        $new -subj /CN=stranger -keyout ../other.key -out stranger.crt
        leaf="$new -CA ca.crt -CAkey ca.key -days 1 -addext basicConstraints=CA:FALSE"
        $leaf -subj /CN=m1 -addext subjectAltName=DNS:m1 -keyout peer.key -out peer.crt
        $leaf -subj /O=masters/CN=kube-check -keyout ../check.key -out check.crt
        sed -i 's/$/\\r/' ca.crt ca.key; cat ../check.key >>check.crt; chown 7:8 peer.crt
        chmod 640 peer.crt; cp stranger.crt ..""")
    sh("etcdutl cert renew pki; openssl x509 -checkend 30000000 -in pki/peer.crt")
    verify = "openssl verify -CAfile pki/ca.crt pki/{peer,check}.crt pki/{m4/m4,app/app}.crt"

    settings = "ETCD_NAME=m1\r\nETCD_INITIAL_CLUSTER=m1=https://m1:2380\r\nAWS_SECRET='a $b'\r\n"
    (host.root / "member").write_text(settings + "ETCD_FORCE_NEW_CLUSTER=true\r\n")
    sh("etcdutl cert add-member pki m4=m4 --settings-from member; etcdutl cert add-client pki app")
    names = "$ETCD_NAME|$ETCD_JOIN|$AWS_SECRET|${ETCD_INITIAL_CLUSTER-}${ETCD_FORCE_NEW_CLUSTER-}"
    assert sh(f'. pki/m4/etcd.default; echo "{names}"') == "m4|https://m1:2380|a $b|"
    sh(verify)

    sh("for step in trust clients members finish; do etcdutl cert rotate pki $step; done")
    sh(f"{verify}; cmp stranger.crt pki/stranger.crt; openssl pkey -noout -in pki/check.crt")
    assert sh("stat -c '%u:%g %a' pki/peer.crt") == "7:8 640"
    assert "masters" in sh("openssl x509 -noout -subject -in pki/check.crt")
    sh("cp pki/check.crt pki/a-copy.crt")
    for _ in range(2):
        assert "pki/revoked.crl to the member peer" in sh("etcdutl cert revoke pki check")
    sh.refuses(f"{verify.replace('-CAfile', '-crl_check -CRLfile pki/revoked.crl -CAfile')}", "revoked")
    listed = json.loads(sh("etcdutl cert list pki -w json"))["certificates"]
    assert {one["name"] for one in listed if one["state"] == "revoked"} == {"check"}
    sh("etcdutl cert add-client pki check")
    assert "kube-check" in sh("openssl x509 -noout -subject -in pki/check/check.crt")
    sh("mv pki/peer.crt .; ln -s ../peer.crt pki")
    sh.refuses("etcdutl cert renew pki", "symbolic link")


def test_changes_nothing_if_it_fails(cluster: Cluster, ours: Path) -> None:
    host = cluster.new_host(ours)
    (host.root / "small").mkdir()
    run("mount", "-t", "tmpfs", "-o", "size=1m", "small", host.root / "small")
    sh = Shell(host)
    sh("cd small; etcdutl init cluster a=a b=b; etcdutl cert add-client cluster app")
    sh("cd small; cat /dev/zero >full || truncate -s -12k full")
    before = sh(f"cd small; {CHECKSUMS}")
    for status, command, text in (
        (1, "init cluster c=c", "is not empty"),
        (1, "init new c=c", "no space"),
        (1, "cert renew cluster", "no space"),
        (1, "cert add-client cluster app", "has the name app already"),
        (1, "cert add-client cluster ../app", "not a valid name"),
        (1, "cert add-client cluster etcd-member", "reserved"),
        (1, "cert add-member cluster a=c", "has the name a already"),
        (1, "cert add-member cluster c=a", "the member a has this address"),
        (1, "cert list cluster/a", "ca.key"),
        (1, "cert rotate cluster finish", "begin with the step 'trust'"),
        (7, "cert renew cluster a nobody", "nobody"),
        (128, "cert revoke cluster a b", "unexpected argument"),
        (128, "cert renew cluster --days 0", "--days"),
        (128, "init new c=c c=d", "two members are named c"),
        (128, "init new c=c d=C", "two members have the address c"),
        (128, "init new c=::2 d=[0::0:2]", "two members have the address ::2"),
        (128, "init c=c d=d", "requires a directory"),
        (128, "init new c=c --archive-to backup", "absolute path"),
        (128, "init new c=c --archive-to ''", "absolute path"),
    ):
        sh.exits(status, f"cd small; etcdutl {command}", text)
        assert sh(f"cd small; {CHECKSUMS}") == before, command


@pytest.mark.slow
def test_serves_a_real_api_server(
    cluster: Cluster, ours: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    if not shutil.which("kube-apiserver"):
        pytest.skip("needs kube-apiserver")
    monkeypatch.chdir(cluster.work)
    site = Site(cluster, ours, flags="--kubernetes")
    assert "AUTO_COMPACTION_RETENTION" not in site.hosts[0].settings()
    site.bootstrap()
    name = "kube-apiserver-etcd-client"
    files = site.directory / name
    flags = f"""--etcd-servers-overrides /namespaces#{site.hosts[0].client_url}
        --etcd-cafile {files}/ca.crt --etcd-certfile {files}/{name}.crt
        --etcd-keyfile {files}/{name}.key"""
    with closing(ControlPlane(ours.parent, cluster.work, api_flags=flags)):
        assert site.sh("etcdctl get --keys-only /registry/namespaces/default")
