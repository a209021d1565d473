"""Two members with a witness. Their metrics ports are trusted, and name clients and prefixes."""

from __future__ import annotations

import ipaddress
from contextlib import closing
from functools import partial
from http.client import HTTPSConnection

from harness.client import encoded, exchange
from harness.metrics import metrics_of
from harness.network import CLIENT_PORT, address
from harness.system import run
from harness.witness import are_paired, witness_of

from robustness.soak.site import Violation, prefix
from robustness.soak.year.clock import DAY_S
from robustness.soak.year.site import YearSite, wait_until

PODS = ipaddress.ip_network("10.1.0.0/16")
JOBS_PER_DAY = 4  # Their prefixes have taken all places in the metrics within a month.


class Pair(YearSite):
    def set_up(self) -> None:
        run("ip", "route", "add", "local", str(PODS), "dev", "lo")
        hosts = [self.new_member() for _ in range(2)]
        self.cluster.bootstrap_on(hosts, WITNESS=self.storage.location, TRUST_METRICS_URLS="true")
        self.wait_until_paired()
        self.start_application(logs_in=False)

    def live(self, day: int) -> None:
        self.application.work(1)
        wait_until("the metrics name today's pod and job", partial(self.visit, day))
        if day % 30 == 15:
            self.fail_over()
        self.leap(DAY_S)
        self.wait_until_paired()

    def visit(self, day: int) -> bool:
        """A client with a new address writes below new prefixes. Returns whether both are named."""
        host, pod = self.members[0], str(PODS[day])
        jobs = [f"/jobs/{day}-{number}/" for number in range(JOBS_PER_DAY)]
        value = encoded("x" * 10_000)
        puts = [{"request_put": {"key": encoded(job + "state"), "value": value}} for job in jobs]
        connection = HTTPSConnection(
            address(host.number),
            CLIENT_PORT,
            timeout=10,
            source_address=(pod, 0),
            context=self.client.tls,
        )
        with closing(connection):
            exchange(connection, "/v3/kv/txn", {"success": puts})
            exchange(connection, "/v3/kv/deleterange", prefix("/jobs/"))
        return metrics_of(host).keys() >= {
            f'etcdpp_client_requests_total{{client="{pod}"}}',
            f'etcdpp_prefix_writes_total{{prefix="{jobs[0]}"}}',
        }

    def fail_over(self) -> None:
        """During a network partition, one member wins the ticket and takes a write."""
        self.wait_until_paired()
        self.cluster.network.drop_between(1, 2)
        wait_until("a member serves alone", self.write_to_holder)
        self.cluster.network.heal()
        self.wait_until_paired()

    def write_to_holder(self) -> bool:
        holders = [host for host in self.members if witness_of(host)[0] == "alone"]
        if len(holders) > 1:
            raise Violation("both members serve alone")
        return any(map(self.client.try_write, holders))

    def wait_until_paired(self) -> None:
        wait_until("the members are paired", partial(are_paired, *self.members))

    def finish(self) -> None:
        self.application.work(1)
        self.fail_over()
        for host in self.members:
            for key, write in self.client.acknowledged.items():
                answer = self.client.call(host, "kv/range", {"key": encoded(str(key))})
                if [kv["value"] for kv in answer.get("kvs", [])] != [encoded(write.value)]:
                    raise Violation(f"lost write: {host.name} lacks the write of failover {key}")
        print(f"both members have the writes of {len(self.client.acknowledged)} failovers")
