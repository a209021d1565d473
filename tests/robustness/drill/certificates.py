"""The peers move to the CA of `etcdutl init`. It is rotated, and then revokes one member."""

from __future__ import annotations

from pathlib import Path

from harness.host import Host
from harness.metrics import metrics_of
from harness.network import address

from robustness.drill.copies import search
from robustness.drill.judges import CERTIFICATES, COMMAND, Violation
from robustness.drill.site import Site

CLOSE_TIMEOUT_S = 2  # A member closes its incoming and outgoing connections separately.


class Authority:
    """The operator's directory, from which each host gets its files."""

    def __init__(self, site: Site) -> None:
        self.site, self.directory = site, site.cluster.work / "ca"
        self.run("init", self.directory, *map(name_and_address, site.members))

    def run(self, *words: str | Path) -> None:
        is_done, output = self.site.execute(self.site.members[0], "etcdutl", *words)
        if not is_done:
            raise Violation(COMMAND, f"etcdutl {words[0]} has failed: {output}")

    def cert(self, command: str, word: str) -> None:
        self.run("cert", command, self.directory, word)

    def install(self, *hosts: Host) -> None:
        """As install.sh does, it replaces each file at once."""
        for host in hosts:
            (host.root / "etc").mkdir(exist_ok=True)
            for file in (self.directory / host.name).iterdir():
                draft = file.copy(host.root / "draft")
                self.site.give_to_service(draft)
                draft.replace(host.root / "etc" / file.name)


def name_and_address(host: Host) -> str:
    return f"{host.name}={address(host.number)}"


def move_to(authority: Authority) -> None:
    """The members first trust both CAs, and then change their certificates."""
    site = authority.site
    authority.install(*site.members)
    for host in site.members:
        with (host.root / "etc/ca.crt").open("a") as trusted:
            trusted.write(site.cluster.certificate.read_text())
        host.configure(PEER_TRUSTED_CA_FILE=str(host.root / "etc/ca.crt"))
        if not site.settings.config_file:
            host.configure(PEER_CRL_FILE=str(host.root / "etc/revoked.crl"))
        site.restart(host)
    for host in site.members:
        own = host.root / "etc" / host.name
        host.configure(PEER_CERT_FILE=f"{own}.crt", PEER_KEY_FILE=f"{own}.key")
        site.restart(host)


def rotate(authority: Authority) -> None:
    """A member crashes while only some hosts have the files of a step."""
    site = authority.site
    for step in ("trust", "clients", "members", "finish"):
        authority.cert("rotate", step)
        early, crashing = site.choose("most"), site.chance.choice(site.members)
        authority.install(*early)
        site.note(f"kill {crashing.name}")
        crashing.crash()
        crashing.start()
        site.expect(CERTIFICATES, f"all serve during the step {step}", site.is_whole)
        authority.install(*site.others(early))


def count_peers(host: Host) -> float:
    metrics = metrics_of(host)
    return sum(metrics[name] for name in metrics if name.startswith("etcd_network_active_peers"))


def revoke(authority: Authority, victim: Host) -> None:
    site, others = authority.site, authority.site.others([victim])
    site.expect(CERTIFICATES, "all are connected", lambda: count_peers(victim) == len(others))
    authority.cert("revoke", victim.name)
    authority.install(*others)
    site.expect(CERTIFICATES, f"{victim.name} is cut off", lambda: count_peers(victim) == 0)
    site.wait(CLOSE_TIMEOUT_S)
    key = site.client.write(others[0])
    site.wait(3)
    if key in search([victim.disk.db, *victim.disk.segments()]).writes:
        raise Violation(CERTIFICATES, f"{victim.name} got a write after its revocation")
    authority.cert("add-member", name_and_address(victim))
    authority.install(victim)
    site.expect(CERTIFICATES, f"{victim.name} returns with a new certificate", site.is_whole)


def change_certificates(site: Site) -> None:
    if not site.runs_ours(*site.members) or len(site.members) < 3:
        return
    authority = Authority(site)
    move_to(authority)
    rotate(authority)
    site.count("rotations of the CA")
    if not site.settings.config_file:  # As in etcd, that file cannot name a revocation list.
        revoke(authority, site.chance.choice(site.members))
        site.count("revocations")
