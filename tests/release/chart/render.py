"""Lints the Helm chart, and checks what it renders. It needs Helm, but no cluster."""

from __future__ import annotations

import base64
import json
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]
from container import Json, expand
from helm_tools import CHART, FIRST_RELEASE, provide, unpack_released_chart

ALL_FEATURES: Json = {
    "tls": {"clientSecret": "c", "peerSecret": "p", "certManager": {"issuerRef": {"name": "ca"}}},
    "auth": {"rootPasswordSecret": "root"},
    "archive": {"claim": "archive", "keySecret": "key", "credentialsSecret": "aws"},
    "restore": {"fromArchive": True},
    "networkPolicy": {"enabled": True},
    "serviceMonitor": {"enabled": True},
}


def helm(*words: str | Path, values: Json) -> subprocess.CompletedProcess[str]:
    command = ["helm", *words, "--values", "/dev/stdin"]
    text = json.dumps(values)
    return subprocess.run(command, input=text, capture_output=True, text=True, check=False)


def nested(path: str, value: Any) -> Json:
    key, _, remainder = path.partition(".")
    return {key: nested(remainder, value) if remainder else value}


class Rendered:
    def __init__(self, values: Json, chart: Path = CHART, release: str = "kv") -> None:
        done = helm("template", release, chart, values=values)
        assert done.returncode == 0, done.stderr
        self.objects: list[Json] = [one for one in yaml.safe_load_all(done.stdout) if one]
        self.statefulset = self.find("StatefulSet")
        self.template = self.statefulset["spec"]["template"]
        self.container = self.template["spec"]["containers"][0]
        self.variables = {one["name"]: one.get("value") for one in self.container["env"]}

    def find(self, kind: str) -> Json:
        return next(one for one in self.objects if one["kind"] == kind)

    def flag_file(self, name: str) -> str:
        return base64.b64decode(self.find("Secret")["data"][name]).decode()


class Chart(unittest.TestCase):
    def refusal(self, values: Json) -> str:
        done = helm("template", "kv", CHART, values=values)
        self.assertNotEqual(done.returncode, 0, values)
        return done.stderr

    def test_passes_lint(self) -> None:
        for values in ({}, ALL_FEATURES):
            done = helm("lint", "--strict", CHART, values=values)
            self.assertEqual(done.returncode, 0, done.stdout)

    def test_keeps_the_pods_when_it_scales_or_restores_the_archive(self) -> None:
        other = ALL_FEATURES | {"replicaCount": 5, "initialClusterState": "existing", "restore": {}}
        self.assertEqual(Rendered(ALL_FEATURES).template, Rendered(other).template)

    def test_exposes_only_the_client_port_and_probes_liveness_without_a_quorum(self) -> None:
        rendered = Rendered({})
        self.assertEqual([one["port"] for one in rendered.find("Service")["spec"]["ports"]], [2379])
        for probe in ("startupProbe", "livenessProbe"):
            get = rendered.container[probe]["httpGet"]
            self.assertEqual(get, {"path": "/livez", "port": "metrics"})

    def test_keeps_values_as_text(self) -> None:
        for text in ("true", "1e3", "null", "a: b # c", "'\"\n- x", "{{ . }}", "$(POD_NAME) $$ \\"):
            rendered = Rendered(
                {
                    "image": {"repository": text, "tag": text},
                    "priorityClassName": text,
                    "podAnnotations": {"a": text},
                    "commonLabels": {"a": text},
                    "persistence": {"storageClass": text},
                    "serviceAccount": {"name": text},
                    "tls": {"peerSecret": text},
                    "archive": {"to": f"s3://{text}"},
                    "restore": {"fromArchive": True, "to": text},
                    "extraArgs": [text],
                    "extraEnv": [{"name": "A", "value": text}],
                }
            )
            pod, command = rendered.template["spec"], rendered.container["command"]
            found = [
                pod["priorityClassName"],
                pod["serviceAccountName"],
                pod["volumes"][-1]["secret"]["secretName"],
                rendered.template["metadata"]["annotations"]["a"],
                rendered.find("Service")["metadata"]["labels"]["a"],
                rendered.statefulset["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"],
                rendered.flag_file("restore-to"),
                rendered.variables["A"],
                command[-1],
            ]
            self.assertEqual(found, [text] * len(found))
            self.assertEqual(rendered.container["image"], f"{text}:{text}")
            self.assertEqual(expand(command[-2], {"POD_NAME": "p"}), f"--archive-to=s3://{text}")

    def test_turns_numbers_into_text(self) -> None:
        values = {
            "autoCompactionRetention": 1000000,
            "podLabels": {"a": 1.5, "b": True},
            "extraEnv": [{"name": "A", "value": 8589934592}],
        }
        rendered = Rendered(values, release="123")
        self.assertIn("--auto-compaction-retention=1000000", rendered.container["command"])
        self.assertEqual(rendered.variables["A"], "8589934592")
        labels = set(rendered.template["metadata"]["labels"].values())
        self.assertEqual(labels, {"1.5", "true", "123", "etcdpp"})

    def test_leaves_settings_to_a_user_who_has_them(self) -> None:
        absent = {"name": "ETCD_REMOVE_ABSENT_AFTER", "value": "1h"}
        variables = Rendered({"extraArgs": ["--join=x"], "extraEnv": [absent]}).container["env"]
        names = ("ETCD_JOIN", absent["name"])
        self.assertEqual([one for one in variables if one["name"] in names], [absent])

    def test_leaves_out_flag_files_that_would_hide_a_variable(self) -> None:
        for name, remaining in (
            ("ETCD_INITIAL_CLUSTER", "initial-cluster-state"),
            ("ETCD_INITIAL_CLUSTER_STATE", "initial-cluster"),
        ):
            rendered = Rendered({"extraEnv": [{"name": name, "value": "own"}]})
            self.assertEqual(rendered.variables[name], "own")
            self.assertEqual(list(rendered.find("Secret")["data"]), [remaining])

    def test_admits_only_the_members_certificate_to_the_peer_port(self) -> None:
        variable = "ETCD_PEER_CERT_ALLOWED_CN"
        rendered = Rendered(ALL_FEATURES)
        specs = [one["spec"] for one in rendered.objects if one["kind"] == "Certificate"]
        names = {spec["secretName"]: spec["commonName"] for spec in specs}
        self.assertEqual(rendered.variables[variable], names["p"])
        self.assertNotEqual(names["c"], names["p"])
        for own in ({"tls": {"peerSecret": "p"}}, {"extraArgs": ["--peer-cert-allowed-hostname=a"]}):
            self.assertNotIn(variable, Rendered(ALL_FEATURES | own).variables)

    def test_closes_a_peer_port_that_would_bypass_users_or_certificates(self) -> None:
        users = {"auth": {"rootPasswordSecret": "root"}}
        for values, closes, warns in (
            ({}, False, False),
            (users, True, False),
            ({"tls": {"clientSecret": "c"}}, True, False),
            (users | {"tls": {"peerSecret": "p", "peerOptional": True}}, True, False),
            (users | {"tls": {"peerSecret": "p"}}, False, False),
            (users | {"networkPolicy": {"closePeerPort": False}}, False, True),
            (users | {"networkPolicy": {"enabled": True, "closePeerPort": False}}, True, False),
        ):
            done = helm("install", "--dry-run=client", "kv", CHART, values=values)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual("kind: NetworkPolicy" in done.stdout, closes, values)
            self.assertEqual("WARNING: users" in done.stdout, warns, values)

    def test_leaves_all_other_ports_open(self) -> None:
        members, others = Rendered({"tls": {"clientSecret": "c"}}).find("NetworkPolicy")["spec"]["ingress"]
        self.assertIn({"port": 2380}, members["ports"])
        self.assertEqual(list(others), ["ports"])
        tcp = [one for one in others["ports"] if "protocol" not in one]
        ranges = [range(one["port"], one.get("endPort", one["port"]) + 1) for one in tcp]
        self.assertEqual(set(range(1, 65536)).difference(*ranges), {2380})
        self.assertIn({"protocol": "UDP"}, others["ports"])

    def test_trusts_the_metrics_port_only_if_asked(self) -> None:
        variable = "ETCD_TRUST_METRICS_URLS"
        self.assertNotIn(variable, Rendered(ALL_FEATURES).variables)
        self.assertEqual(Rendered({"trustMetricsPort": True}).variables[variable], "true")

    def test_takes_bitnamis_idioms(self) -> None:
        digest = "sha256:" + "0" * 64
        rendered = Rendered(
            {
                "fullnameOverride": "etcd",
                "image": {"registry": "r", "digest": digest},
                "persistence": {"storageClass": "-"},
                "podSecurityContext": {"enabled": False},
                "securityContext": {"enabled": True},
                "imagePullSecrets": ["a", {"name": "b"}],
            }
        )
        self.assertEqual(rendered.statefulset["metadata"]["name"], "etcd")
        self.assertEqual(rendered.container["image"], f"r/etcdpp@{digest}")
        claim = rendered.statefulset["spec"]["volumeClaimTemplates"][0]
        self.assertEqual(claim["spec"]["storageClassName"], "")
        self.assertEqual(rendered.template["spec"]["securityContext"], {})
        self.assertEqual([one["name"] for one in rendered.template["spec"]["imagePullSecrets"]], ["a", "b"])
        self.assertEqual(rendered.container["securityContext"]["capabilities"], {"drop": ["ALL"]})
        self.assertNotIn("enabled", rendered.container["securityContext"])

    def test_refuses_each_of_bitnamis_values_with_advice(self) -> None:
        advice = yaml.safe_load((CHART / "bitnami.yaml").read_text())
        values: Json = {}
        for path in advice:
            group, _, key = path.partition(".")
            values.setdefault(group, {})[key or "enabled"] = False
        message = self.refusal(values)
        for path, instead in advice.items():
            self.assertIn(f"{path}: {instead}", message)

    def test_refuses_values_that_would_have_no_effect(self) -> None:
        for path, value, advice in (
            ("tls.clientsecret", "a", "clientsecret"),
            ("replicaCount", -1, "replicaCount"),
            ("image.repository", "bitnami/etcd", "the image of etcd++"),
            ("archive.to", "/backup", "extraVolumeMounts"),
            ("restore.fromArchive", True, "archive.claim"),
            ("restore.to", 5, "restore.fromArchive"),
            ("restore.snapshot.file", "db", "restore.snapshot.claim"),
            ("auth.rootPasswordKey", "a", "auth.rootPasswordSecret"),
            ("tls.certManager.issuerRef.name", "ca", "tls.peerSecret"),
        ):
            self.assertIn(advice, self.refusal(nested(path, value)))

    def test_refuses_values_that_would_be_changed_or_stop_the_pods(self) -> None:
        archive = {"name": "ETCD_ARCHIVE_TO", "value": "s3://b"}
        refused: list[tuple[Json, str]] = [
            ({"image": {"tag": 1.1}}, "in quotes"),
            ({"image": {"tag": "3.5.21-debian-12-r5"}}, "a version of etcd++"),
            ({"podAnnotations": {"a": 12345678901234567890}}, "in quotes"),
            ({"replicaCount": "08"}, "replicaCount"),
            ({"extraArgs": {"quota-backend-bytes": "100"}}, "extraArgs"),
            ({"archive": {"to": "s3://a"}, "extraEnv": [archive]}, "remove ETCD_ARCHIVE_TO"),
        ]
        for values, advice in refused:
            self.assertIn(advice, self.refusal(values))

    def test_brings_the_alerts_and_a_job_that_they_match(self) -> None:
        values = {"serviceMonitor": {"enabled": True}, "prometheusRule": {"enabled": True}}
        rendered = Rendered(values | {"fullnameOverride": "kv"})
        (endpoint,) = rendered.find("ServiceMonitor")["spec"]["endpoints"]
        self.assertEqual(endpoint["relabelings"], [{"targetLabel": "job", "replacement": "etcd-kv"}])
        self.assertEqual(rendered.find("PrometheusRule")["spec"]["groups"][0]["name"], "etcd")

    def test_lets_only_members_reach_the_peer_port(self) -> None:
        rendered = Rendered(ALL_FEATURES)
        rules = rendered.find("NetworkPolicy")["spec"]["ingress"]
        sources = [rule.get("from") for rule in rules if {"port": 2380} in rule["ports"]]
        self.assertEqual(sources, [[{"podSelector": rendered.statefulset["spec"]["selector"]}]])
        names = rendered.find("Certificate")["spec"]["dnsNames"]
        self.assertIn("*.kv-etcdpp-peers.default.svc.cluster.local", names)

    def test_takes_the_values_of_the_released_chart_and_keeps_what_is_immutable(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            released = unpack_released_chart(Path(folder), FIRST_RELEASE)
            if not released:
                print("\nskipped: this clone lacks the commit of the released chart")
                return
            values = {"tls": {"peerSecret": "p"}, "persistence": {"storageClass": "fast"}}
            old = Rendered(values, released)
            # With --reuse-values, the old defaults take the place of the new ones.
            subprocess.run(["cp", "-r", CHART, f"{folder}/reused"], check=True)
            subprocess.run(["cp", released / "values.yaml", f"{folder}/reused"], check=True)
            new = Rendered(values, Path(folder, "reused"))
        self.assertEqual(new.objects, Rendered(values).objects)
        del old.statefulset["spec"]["template"], new.statefulset["spec"]["template"]
        self.assertEqual(new.statefulset["spec"], old.statefulset["spec"])
        moved = {f"--{n}={new.flag_file(n)}" for n in ("initial-cluster", "initial-cluster-state")}
        self.assertEqual(set(old.container["command"]), set(new.container["command"]) | moved)


if __name__ == "__main__":
    if provide("helm"):
        unittest.main()
    print("skipped: THE HELM CHART IS NOT CHECKED, since both helm and micromamba are missing")
