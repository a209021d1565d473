"""The request log, and `etcdctl requests`."""

from __future__ import annotations

import json
import re
from datetime import datetime, timedelta
from pathlib import Path

import pytest
from harness import members
from harness.cluster import Cluster
from harness.disk import mount_tmpfs
from harness.host import Host
from harness.shell import Shell
from harness.system import eventually

pytestmark = pytest.mark.cluster(restarts=False)


@pytest.fixture
def hosts(cluster: Cluster, ours: Path) -> list[Host]:
    mount_tmpfs(cluster.work)
    return [cluster.new_host(ours) for _ in range(2)]


def has_logged(host: Host, *patterns: str) -> None:
    """The records without a client must come to be exactly these."""
    jq = """jq -r 'select(.host == null) | .method + " " + .subject' requests"""
    Shell(host).retry(f"{jq} | paste -sd, | tee /dev/stderr | grep -Ex '{','.join(patterns)}'")


def test_records_changes_of_members(hosts: list[Host]) -> None:
    """Each member records the changes that it applies, also if no client asked for them."""
    first, second = hosts
    sh = Shell(first)

    def id_of(peer: str) -> str:
        return sh(f"etcdctl member list | grep {peer}").split(",")[0]

    for host in hosts:
        members.plan(host, REQUEST_LOG="requests", REQUEST_LOG_LEVEL="deletes")
    members.start(first)
    sh("etcdctl member add gone --learner --peer-urls http://127.0.0.1:2980")
    gone = id_of("127.0.0.1:2980")
    update = f"etcdctl member update {gone} --peer-urls"
    sh.exits(1, f"{update} {first.peer_url}", "Peer URLs already exists")
    sh(f"{update} http://127.0.0.1:2880")
    sh(f"etcdctl member remove {gone}")
    by_client = [
        f"MemberAdded learner {gone} at 127.0.0.1:2980",
        f"MemberUpdated learner {gone} at 127.0.0.1:2880",
        f"MemberRemoved learner {gone} at 127.0.0.1:2880",
    ]
    has_logged(first, *by_client)

    # The new member adds and promotes itself through the peer port. It replays the earlier changes.
    second.configure(JOIN=first.peer_url)
    members.start(second)
    sh.retry("etcdctl member list | grep 'm2.*false'")
    new = f"{id_of(second.peer_url)} at 10.0.2.2:2380"
    joined = [f"MemberAdded learner {new}( named m2)?", f"MemberPromoted member {new} named m2"]
    has_logged(first, *by_client, *joined)
    has_logged(second, *joined)
    listed = sh("etcdctl requests --deleted")
    assert listed.count(f'(the cluster)  MemberPromoted "member {new}') == 2

    # A start does not record earlier changes again, but it records those that it makes.
    members.stop(second)
    members.stop(first)
    first.flags = ["--force-new-cluster"]
    members.start(first)
    has_logged(first, *by_client, *joined, f"MemberRemoved member {new} named m2")


def test_traces_each_deletion_to_its_cause(hosts: list[Host]) -> None:
    """Either member may take the request. The log has a line for each write, and no secret."""
    sh, other = map(Shell, hosts)
    odd = r"$'/odd \e[2J\xff'"

    def blames(key: str, pattern: str) -> bool:
        return bool(re.search(pattern, sh(f"etcdctl requests --deleted {key}")))

    members.plan(*hosts)
    other.host.configure(REQUEST_LOG="requests")
    members.start(*hosts)
    sh.retry("etcdctl put /expired hunter2 --lease $(etcdctl lease grant 2 | cut -d' ' -f2)")
    sh("etcdctl user add root:hunter2 && etcdctl auth enable")
    sh.exits(1, "etcdctl requests --slow", "user name is empty")
    for host in hosts:
        host.variables["ETCDCTL_USER"] = "root:hunter2"

    with sh.background("etcdctl requests --follow --prefix /followed/ -w json") as follower:
        other.retry(f"""etcdctl get /followed/ && grep '"member":"m2".*Range' {follower.log}""")
        lease = sh("etcdctl lease grant 600").split()[1]
        for key in ("/range/1", "/range/2", "/range/3", "/txn", odd):
            other(f"etcdctl put {key} hunter2")
        other(f"etcdctl put /revoked hunter2 --lease {lease}")
        other("etcdctl del --prefix /range/")
        sh.host.run("etcdctl", "txn", stdin="\ndel /txn\n\n\n")
        other(f"etcdctl lease revoke {lease}")
        sh(f"etcdctl del {odd}")

        deletion = "DeleteRange /range/ up to /range0  deleted /range/1, "
        assert blames("/range/2", rf" m2  root@10.0.2.2:\d+  {deletion}")
        assert blames("/txn", " m1  root@.* Txn delete /txn  deleted /txn at revision")
        assert blames("/revoked", f" m2  root@.* LeaseRevoke {lease}  deleted /revoked")
        assert blames(odd, re.escape(r'deleted "/odd \x1b[2J\xff"'))
        expiry = r"\(the leader\)  LeaseExpiry [0-9a-f]{16}  deleted /expired"
        eventually("the expiry is recorded", lambda: blames("/expired", expiry))
        sh.exits(0, "etcdctl requests --deleted /range/4", "Found no such request since")

        other.retry("grep LeaseRevoke requests")
        assert other("""jq -s 'map(select(.method == "Put")) | length' requests""") == "6"
        assert "hunter2" not in other("cat requests") + follower.output()
        assert "/range/" not in follower.output()

    members.stop(sh.host)
    sh.exits(1, "mkfifo pipe; etcd --data-dir piped --request-log pipe", "must be a regular file")


def test_names_who_changed_a_key_after_restarts_and_rotations(hosts: list[Host]) -> None:
    first, second = hosts
    sh, other = map(Shell, hosts)

    def changes(key: str = "/app/config") -> tuple[list[str], str]:
        outcome = sh.exits(0, f"etcdctl requests --changed {key}")
        return [" ".join(line.split()[1:4:2]) for line in outcome.stdout.splitlines()], outcome.text

    members.plan(*hosts)
    first.configure(REQUEST_LOG="requests.log")
    members.start(*hosts)
    sh.retry("etcdctl put /app/config 1")
    other("etcdctl put /app/config 2; etcdctl put /app/other 3")
    sh("etcdctl lock /app/lock true")
    found, text = changes()
    assert found == ["m1 Put", "m2 Put"] and "The list is complete since" in text
    assert len(changes("--prefix /app/lock/")[0]) == 2

    # The names are those of logrotate and of the member, and neither tells the order.
    for write, rotate in (
        ("del /app/config", "mv requests.log requests.log.2; gzip requests.log.2"),
        ("put /app/config 4", "mv requests.log requests-2020-01-02T03-04-05.678.log"),
        ("put /app/config 5", "cp requests.log requests-of-another.log"),
    ):
        sh.retry(f"etcdctl {write}")
        members.stop(first)
        sh(rotate)
        members.start(first)
    sh("sed -i s/Put/Foreign/ requests-of-another.log")
    sh.retry("etcdctl requests --deleted /app/config", "DeleteRange")
    logged = ["m1 Put", "m1 DeleteRange", "m1 Put", "m1 Put"]
    assert changes()[0] == [logged[0], "m2 Put", *logged[1:]]

    members.stop(second)
    members.start(second)
    sh.retry("etcdctl requests --changed /app/config")
    found, text = changes()
    assert found == logged and "m2: earlier requests may be missing: it has no request log" in text

    def head(query: str) -> str:
        url = f"{first.client_url}/debug/requests?list=changed&key=/app/config"
        return sh(f"curl -sS '{url}&{query}' | sed -n 1p")

    line = json.loads(sh("zcat requests.log.2.gz | sed -n 1p"))
    ended = datetime.fromisoformat(line["time"]) + timedelta(microseconds=line["took_us"])
    oldest = f"{ended:%FT%T.%fZ}"
    assert head("search_ms=9000") == f'{{"complete_since":"{oldest}","omitted":0}}'
    assert oldest not in head("search_ms=0")
    sh("touch requests.log.1.xz")
    assert "only gzip" in head("search_ms=9000") and oldest not in head("search_ms=9000")
    sh("rm requests.log.1.xz")
    sh("truncate -s -9 requests.log.2.gz")
    assert "requests.log.2.gz: it is damaged" in head("search_ms=9000")
    assert oldest not in head("search_ms=9000")


def test_names_who_put_and_took_back_the_key_of_a_lock(cluster: Cluster, ours: Path) -> None:
    [host] = cluster.bootstrap(ours)
    sh = Shell(host)

    def post(path: str, body: str) -> str:
        return f"curl -fsS {host.client_url}/v3/{path} -d '{body}'"

    for lease in (1, 2):
        sh(post("lease/grant", f'{{"ID":{lease},"TTL":600}}'))
    sh(post("election/campaign", '{"name":"am9i","lease":1}'))
    assert "Campaign job/1" in sh("etcdctl requests --changed job/1")
    with sh.background(post("lock/lock", '{"name":"am9i","lease":2}')):
        sh.retry("etcdctl requests --changed job/2 | grep 'Lock job/2'")
    sh.retry("etcdctl requests --deleted job/2 | grep 'deleted job/2'")


def test_searches_a_large_log_only_for_the_given_time(cluster: Cluster, ours: Path) -> None:
    [host] = cluster.bootstrap(ours, REQUEST_LOG="requests")
    sh = Shell(host)
    sh("etcdctl put old 1; etcdctl put filler 1")
    members.stop(host)
    sh("""mv requests requests.2
          awk '/filler/ { for (i = 0; i < 200000; i++) print }' requests.2 >requests""")
    members.start(host)
    page = sh(f"curl -sS '{host.client_url}/debug/requests?list=changed&key=old&search_ms=1'")
    assert "the search has run out of time" in page and "Put" not in page
    sh.retry("etcdctl requests --changed old --command-timeout 20s", "Put old")
