"""What a cluster knows about the certificates of its clients and members."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from e2e.tools.secure_site import Site, as_client, copy_files
from harness.cluster import Cluster
from harness.network import address
from harness.system import eventually

pytestmark = pytest.mark.cluster(restarts=False)

CHECKS = {"tls-files", "rejected", "client-certificates", "peer-certificates", "rotation", "peer-port"}


def findings(site: Site) -> str:
    report = json.loads(site.sh.attempt("etcdctl doctor --interval 1s -w json").stdout)
    return "\n".join(one["text"] for one in report["findings"] if one["check"] in CHECKS)


def expect(site: Site, text: str) -> None:
    eventually(f"the doctor says {text!r}", lambda: text in findings(site), 30)


def expect_nothing(site: Site) -> None:
    try:
        eventually("no finding", lambda: not findings(site), 30)
    finally:
        print(findings(site))


def site_with_client(cluster: Cluster, *programs: Path) -> Site:
    site = Site(cluster, *programs)
    site.bootstrap()
    site.sh("etcdutl cert add-client cluster app; cp -r cluster/app app")
    return site


def test_names_who_was_forgotten_in_each_step_of_a_rotation(cluster: Cluster, ours: Path) -> None:
    site = site_with_client(cluster, ours, ours, ours)
    sh, (*others, last) = site.sh, site.hosts
    app = f"app@{address(others[0].number)}"

    def install_but_forget_one(step: str, text: str) -> None:
        sh(f"etcdutl cert rotate cluster {step}")
        site.install(*others)
        expect(site, text)
        site.install(last)

    with sh.background(f"{as_client('app')} exec etcdctl watch key"):
        sh.retry("etcdctl clients", app)
        expect_nothing(site)
        install_but_forget_one("trust", "file of m1 and m2, but not in that of m3")
        install_but_forget_one("clients", f"still use certificates of an older CA: {app}.")
        assert "only clients that have connected" in findings(site)
    copy_files(site.directory / "app", others[0].root / "app")
    with sh.background(f"{as_client('app')} exec etcdctl watch key") as watch:
        eventually("no client is left", lambda: "These clients" not in findings(site), 30)
        install_but_forget_one("members", "members still have certificates of an older CA: m3.")
        expect_nothing(site)
        install_but_forget_one("finish", "file of m3, but not in that of m1 and m2")
        expect_nothing(site)  # The members' connections still have their old certificates.
        sh("etcdctl put key last")
        watch.wait_for("last")


def test_names_who_could_not_connect_again(cluster: Cluster, ours: Path) -> None:
    site = site_with_client(cluster, ours, ours, ours)
    sh = site.sh
    with sh.background(f"{as_client('app')} exec etcdctl watch key") as watch:
        sh.retry("etcdctl clients", "app@")
        sh("cp cluster/m3/m3.crt old.crt")
        sh("for step in trust clients members finish; do etcdutl cert rotate cluster $step; done")
        sh("cp old.crt cluster/m3/m3.crt")
        site.install(*site.hosts)
        sh("cat app/ca.crt etc/ca.crt >both.crt")
        site.hosts[0].variables["ETCDCTL_CACERT"] = "both.crt"
        expect(site, "could not connect again with the certificates that they have used: app@")
        expect(site, "The peer certificate of m3 is not valid")
        sh("etcdctl put key open")
        watch.wait_for("open")
    sh.refuses(f"{as_client('app')} etcdctl get key --command-timeout 5s", "Error")
    expect(site, "it does not accept the member's certificate")
    sh.refuses(f"{as_client('app')} ETCDCTL_CACERT=both.crt etcdctl get key", "Error")
    expect(site, "handshakes of app@")
    assert "rejected: unknown_ca" in sh("etcdctl clients --by certificate")


def test_shows_issuer_and_expiry_and_ignores_scans(cluster: Cluster, ours: Path) -> None:
    site = site_with_client(cluster, ours)
    sh, host = site.sh, address(site.hosts[0].number)
    sh(f"""for port in 2379 2380 2379 2380 2379 2380; do
        : >/dev/tcp/{host}/$port; ! curl -s http://{host}:$port
        openssl s_client -connect {host}:$port </dev/null || true; done""")
    assert findings(site) == ""
    counted = sh(f"curl -s http://{host}:2381/metrics | grep ^etcdpp_tls_rejected_handshakes")
    assert '{cause="other",use="client"} 6' in counted
    assert '{cause="no_certificate",use="peer"} 3' in counted

    sh("etcdutl cert add-client cluster soon --days 2")
    listed = json.loads(sh("etcdutl cert list cluster -w json"))["certificates"]
    (soon,) = (one for one in listed if one["name"] == "soon")
    sh("etcdctl user add root --no-password; etcdctl user add alice:secret; etcdctl auth enable")
    sh(f"{as_client('cluster/soon', 'soon')} etcdctl --user alice:secret user get alice")
    row = sh("etcdctl clients | grep alice@")
    assert soon["issuer"] in row and soon["expires"] in row
    expect(site, f"need renewal: soon@{host}. The first expires at {soon['expires']}")


def test_closes_the_connections_of_revoked_certificates(
    cluster: Cluster, ours: Path, theirs: Path
) -> None:
    site = site_with_client(cluster, ours, ours, ours)
    sh, (*others, last) = site.sh, site.hosts
    endpoints = f"ETCDCTL_ENDPOINTS={','.join(host.client_url for host in others)}"
    watch = f"{endpoints} exec {theirs.with_name('etcdctl')} watch --rev 1 --prefix ''"
    with sh.background(f"{as_client('app')} {watch}") as revoked, sh.background(watch) as kept:
        revoked.wait_for("hello")
        kept.wait_for("hello")
        sh("etcdutl cert revoke cluster app; etcdutl cert revoke cluster m3")
        site.install(*others)
        closed = "closed the connections of a revoked certificate"
        eventually("both ends of m3 are closed", lambda: all(h.count_lines(closed) > 1 for h in others))
        sh.retry(f"{endpoints} etcdctl put key secret")
        kept.wait_for("secret")
        expect(site, "the certificate is revoked")
        expect(site, "revoked certificates: none on m3; one list on m1 and m2")
        assert "secret" not in revoked.output()
    own = " ".join(f"ETCDCTL_{name}={last.root}/etc/root.{end}" for name, end in (("CERT", "crt"), ("KEY", "key")))
    assert sh(f"{own} ETCDCTL_ENDPOINTS={last.client_url} etcdctl get key --consistency s") == ""
