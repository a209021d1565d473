# Cases for `promtool test rules`. rules_test.py runs them, and fails if an alert lacks a case
# in which it fires or one in which it is silent. "1x4 0x25" is five samples of 1, then 26 of 0.
rule_files: [../../../packaging/monitoring/alerts.yaml]
tests:
  - name: Counts the members of each namespace apart
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", namespace="prod", instance="a"}', values: 1x10}
      - {series: 'up{job="etcd", namespace="prod", instance="b"}', values: 1x1 0x8}
      - {series: 'up{job="etcd", namespace="prod", instance="c"}', values: 1x4 0x5}
      - {series: 'up{job="etcd", namespace="test", instance="d"}', values: 1x10}
      - {series: 'up{job="etcd", namespace="test", instance="e"}', values: 1x10}
    alert_rule_test:
      - {alertname: EtcdNoQuorum, eval_time: 4m, exp_alerts: []}
      - alertname: EtcdNoQuorum
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, namespace: prod}
            exp_annotations:
              summary: "etcd etcd: fewer than a majority of members are up; writes fail."
              action: "Start the stopped members. If their disks are lost, see docs/emergencies/recover.md#lost-quorum."
  - name: Takes a member that is alone for a quorum, until it stops
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", instance="a"}', values: 1x19 0x5}
      - {series: 'up{job="etcd", instance="b"}', values: 1 0x24}
      - {series: 'etcdpp_witness_state{job="etcd", instance="a", state="alone"}', values: 0 1x18 stale}
      - {series: 'etcdpp_witness_state{job="etcd", instance="a", state="unprotected"}', values: 0x19 stale}
      - {series: 'etcdpp_witness_since_time_seconds{job="etcd", instance="a"}', values: 0 60.5x18 stale}
      - {series: 'etcdpp_witness_problem{job="etcd", instance="a", reason="the storage fails"}', values: 0x19 stale}
      - series: 'etcdpp_witness_problem{job="etcd", instance="a", reason="the other member is absent or behind"}'
        values: 0 1x18 stale
      - {series: 'etcdpp_digest_agreed_time_seconds{job="etcd", instance="a"}', values: 1x19 stale}
    alert_rule_test:
      - {alertname: EtcdWitnessAlone, eval_time: 5m, exp_alerts: []}
      - alertname: EtcdWitnessAlone
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a, reason: the other member is absent or behind}
            exp_annotations:
              summary: >-
                a has been alone since 1970-01-01 00:01:00.5 +0000 UTC, so new writes have one copy:
                the other member is absent or behind.
              action: "See docs/operate/two-machines.md#states."
      - {alertname: EtcdWitnessUnprotected, eval_time: 18m, exp_alerts: []}
      - {alertname: EtcdStateNotCompared, eval_time: 18m, exp_alerts: []}
      - {alertname: EtcdNoQuorum, eval_time: 18m, exp_alerts: []}
      - alertname: EtcdNoQuorum
        eval_time: 22m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd}
            exp_annotations:
              summary: "etcd etcd: fewer than a majority of members are up; writes fail."
              action: "Start the stopped members. If their disks are lost, see docs/emergencies/recover.md#lost-quorum."
  - name: Reports an unprotected member whose reason changes, and its lost quorum
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", instance="a"}', values: 1x10}
      - {series: 'up{job="etcd", instance="b"}', values: 1x7 0x2}
      - {series: 'etcdpp_witness_state{job="etcd", instance="a", state="alone"}', values: 0x10}
      - {series: 'etcdpp_witness_state{job="etcd", instance="a", state="unprotected"}', values: 0 1x9}
      - {series: 'etcdpp_witness_since_time_seconds{job="etcd", instance="a"}', values: 0 60x9}
      - {series: 'etcdpp_witness_problem{job="etcd", instance="a", reason="the storage fails"}', values: 0x6 1x3}
      - series: 'etcdpp_witness_problem{job="etcd", instance="a", reason="the members have not paired yet"}'
        values: 0 1x5 0x3
    alert_rule_test:
      - {alertname: EtcdWitnessUnprotected, eval_time: 5m, exp_alerts: []}
      - alertname: EtcdWitnessUnprotected
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a, reason: the storage fails}
            exp_annotations:
              summary: "a is unprotected, so the loss of a member may stop the cluster: the storage fails."
              action: "See docs/operate/two-machines.md#states."
      - {alertname: EtcdWitnessAlone, eval_time: 7m, exp_alerts: []}
      - alertname: EtcdNoQuorum
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd}
            exp_annotations:
              summary: "etcd etcd: fewer than a majority of members are up; writes fail."
              action: "Start the stopped members. If their disks are lost, see docs/emergencies/recover.md#lost-quorum."
  - name: Leaves a replica that is down out of the quorum
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", instance="a"}', values: 1x30}
      - {series: 'up{job="etcd", instance="r"}', values: 1 0x29}
      - {series: 'etcd_server_is_learner{job="etcd", instance="r"}', values: 1 stale}
      - {series: 'etcdpp_replica_lag_seconds{job="etcd", instance="r"}', values: 0 stale}
    alert_rule_test:
      - {alertname: EtcdNoQuorum, eval_time: 30m, exp_alerts: []}
  - name: Counts a replica only after its promotion
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", instance="a"}', values: 1x10}
      - {series: 'up{job="etcd", instance="b"}', values: 0x10}
      - {series: 'up{job="etcd", instance="r"}', values: 1x10}
      - {series: 'etcd_server_is_learner{job="etcd", instance="r"}', values: 1x4 0x5}
      - {series: 'etcdpp_replica_lag_seconds{job="etcd", instance="r"}', values: 0x10}
    alert_rule_test:
      - alertname: EtcdNoQuorum
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd}
            exp_annotations:
              summary: "etcd etcd: fewer than a majority of members are up; writes fail."
              action: "Start the stopped members. If their disks are lost, see docs/emergencies/recover.md#lost-quorum."
      - {alertname: EtcdNoQuorum, eval_time: 7m, exp_alerts: []}
  - name: Waits five minutes for a member, and ignores other jobs
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", instance="a"}', values: 1 0x10}
      - {series: 'up{job="node", instance="b"}', values: 0x10}
    alert_rule_test:
      - {alertname: EtcdMemberDown, eval_time: 4m, exp_alerts: []}
      - alertname: EtcdMemberDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "etcd member a has been down for five minutes."
              action: "Read the member's log. See docs/emergencies/recover.md#replace-a-member."
  - name: Notices a member whose target has vanished
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{job="etcd", instance="a", server_id="a1"}', values: 1x30}
      - {series: 'up{job="etcd", instance="a"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c3"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="c3"}', values: 1x4 0x25}
      - {series: 'etcd_server_id{job="etcd", instance="b", server_id="b2"}', values: 1x30}
      - {series: 'up{job="etcd", instance="b"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="c3"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="b", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="b", Remote="c3"}', values: 1x4 0x25}
      - {series: 'up{job="etcd", instance="c"}', values: 1x4 stale}
      - {series: 'etcd_server_id{job="etcd", instance="c", server_id="c3"}', values: 1x4 stale}
    alert_rule_test:
      - {alertname: EtcdMemberMissing, eval_time: 4m, exp_alerts: []}
      - alertname: EtcdMemberMissing
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, Remote: c3}
            exp_annotations:
              summary: "Member c3 of etcd is gone: it is not a target, and no other member reaches it."
              action: "Look for a Pending pod. 'etcdctl member list' has its name. See docs/emergencies/troubleshooting.md#a-member-does-not-answer."
  - name: Notices a member that has never started
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{job="etcd", instance="a", server_id="a1"}', values: 1x30}
      - {series: 'up{job="etcd", instance="a"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c3"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="b2"}', values: 1x30}
      - {series: 'etcd_server_id{job="etcd", instance="b", server_id="b2"}', values: 1x30}
      - {series: 'up{job="etcd", instance="b"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="c3"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="b", Remote="a1"}', values: 1x30}
    alert_rule_test:
      - alertname: EtcdMemberMissing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, Remote: c3}
            exp_annotations:
              summary: "Member c3 of etcd is gone: it is not a target, and no other member reaches it."
              action: "Look for a Pending pod. 'etcdctl member list' has its name. See docs/emergencies/troubleshooting.md#a-member-does-not-answer."
  - name: Leaves a target that is down to EtcdMemberDown
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{job="etcd", instance="a", server_id="a1"}', values: 1x30}
      - {series: 'up{job="etcd", instance="a"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c3"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="c3"}', values: 1x4 0x25}
      - {series: 'etcd_server_id{job="etcd", instance="b", server_id="b2"}', values: 1x30}
      - {series: 'up{job="etcd", instance="b"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="c3"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="b", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="b", Remote="c3"}', values: 1x4 0x25}
      - {series: 'up{job="etcd", instance="c"}', values: 1x4 0x25}
    alert_rule_test:
      - {alertname: EtcdMemberMissing, eval_time: 20m, exp_alerts: []}
  - name: Accepts a member that was removed
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{job="etcd", instance="a", server_id="a1"}', values: 1x30}
      - {series: 'up{job="etcd", instance="a"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c3"}', values: 1x4 0x25}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="c3"}', values: 1x4 0x25}
      - {series: 'etcd_server_id{job="etcd", instance="b", server_id="b2"}', values: 1x30}
      - {series: 'up{job="etcd", instance="b"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="c3"}', values: 1x4 0x25}
      - {series: 'etcd_network_active_peers{job="etcd", instance="b", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="b", Remote="c3"}', values: 1x4 0x25}
    alert_rule_test:
      - {alertname: EtcdMemberMissing, eval_time: 20m, exp_alerts: []}
  - name: Finds a pod that stays away after its member was removed
    interval: 1m
    input_series:
      - {series: 'etcd_network_known_peers{job="etcd", namespace="n", service="kv-peers", instance="a", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", namespace="n", service="kv-peers", instance="a", Remote="b2"}', values: 1x9 0x20}
      - {series: 'kube_statefulset_replicas{job="kube-state-metrics", namespace="n", service="state", statefulset="kv"}', values: 2x19 1x10}
      - {series: 'kube_statefulset_replicas{job="kube-state-metrics", namespace="n", service="state", statefulset="web"}', values: 9x30}
    alert_rule_test:
      - {alertname: EtcdFewerMembersThanPods, eval_time: 9m, exp_alerts: []}
      - alertname: EtcdFewerMembersThanPods
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, namespace: "n", service: kv-peers}
            exp_annotations:
              summary: "etcd has 1 members, which is fewer than its replicaCount."
              action: "Look for a Pending pod; it joins again when it runs. See docs/start/kubernetes.md#scale."
      - {alertname: EtcdFewerMembersThanPods, eval_time: 21m, exp_alerts: []}
  - name: Accepts a member that runs but is not scraped
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{job="etcd", instance="a", server_id="a1"}', values: 1x30}
      - {series: 'up{job="etcd", instance="a"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c3"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="c3"}', values: 1x30}
      - {series: 'etcd_server_id{job="etcd", instance="b", server_id="b2"}', values: 1x30}
      - {series: 'up{job="etcd", instance="b"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="b", Remote="c3"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="b", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="b", Remote="c3"}', values: 1x30}
    alert_rule_test:
      - {alertname: EtcdMemberMissing, eval_time: 20m, exp_alerts: []}
  - name: Notices that the last target has vanished, for an hour
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", namespace="prod", instance="a"}', values: 1x4 stale}
      - {series: 'etcd_server_has_leader{job="etcd", namespace="prod", instance="a"}', values: 1x4 stale}
      - {series: 'up{job="etcd", namespace="test", instance="a"}', values: 1x90}
      - {series: 'etcd_server_has_leader{job="etcd", namespace="test", instance="a"}', values: 1x90}
    alert_rule_test:
      - {alertname: EtcdClusterMissing, eval_time: 4m, exp_alerts: []}
      - alertname: EtcdClusterMissing
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, namespace: prod}
            exp_annotations:
              summary: "All targets of etcd are gone."
              action: "Look for Pending pods. If the cluster was removed on purpose, this alert ends after an hour."
      - {alertname: EtcdClusterMissing, eval_time: 70m, exp_alerts: []}
  - name: Notices a partition between two running members, but not a member that is gone
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{job="etcd", instance="a", server_id="a1"}', values: 1x30}
      - {series: 'up{job="etcd", instance="a"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="a1"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b2"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c3"}', values: 1x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="b2"}', values: 1x4 0x25}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="c3"}', values: 0x30}
      - {series: 'etcd_server_id{job="etcd", instance="b", server_id="b2"}', values: 1x30}
    alert_rule_test:
      - {alertname: EtcdMembersDisconnected, eval_time: 6m, exp_alerts: []}
      - alertname: EtcdMembersDisconnected
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a, Remote: b2}
            exp_annotations:
              summary: "a has no connection to member b2, although both run."
              action: "Look for a network partition: check the firewall, the peer URLs and the peer certificates."
  - name: Ignores a short election
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 1 0 1 1 0x5}
    alert_rule_test:
      - {alertname: EtcdNoLeader, eval_time: 2m, exp_alerts: []}
      - alertname: EtcdNoLeader
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a}
            exp_annotations:
              summary: "etcd member a has no leader."
              action: "Check the network between the members and whether a majority is up."
  - name: Ignores a single change of the leader
    interval: 1m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{job="etcd", instance="a"}', values: 1x5 2x15 3+1x30}
    alert_rule_test:
      - {alertname: EtcdManyLeaderChanges, eval_time: 20m, exp_alerts: []}
      - alertname: EtcdManyLeaderChanges
        eval_time: 45m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "The leader of etcd changed 15 times in 15 minutes."
              action: "Look for slow disks and a slow network; raise --heartbeat-interval and --election-timeout."
  - name: Reports only the member whose syncs are slow
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", instance="a", le="0.01"}', values: 0x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", instance="a", le="1.01"}', values: 0+100x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", instance="a", le="+Inf"}', values: 0+100x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", instance="b", le="0.01"}', values: 0+100x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", instance="b", le="+Inf"}', values: 0+100x20}
    alert_rule_test:
      - {alertname: EtcdSlowDisk, eval_time: 5m, exp_alerts: []}
      - alertname: EtcdSlowDisk
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "The disk of a needs 1s to sync the log (p99)."
              action: "Move the data to a faster disk, or other writers away from it."
  - name: Fires once for a full database
    interval: 1m
    input_series:
      - {series: 'etcdpp_space_level{job="etcd", instance="a"}', values: 2 2 3 3 0}
      - {series: 'etcd_debugging_server_alarms{job="etcd", instance="a", server_id="a1", alarm_type="NOSPACE"}', values: _ _ 1 1 0}
    alert_rule_test:
      - {alertname: EtcdDatabaseFull, eval_time: 1m, exp_alerts: []}
      - alertname: EtcdDatabaseFull
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a}
            exp_annotations:
              summary: "The database of a is full; the cluster refuses writes."
              action: "See docs/emergencies/troubleshooting.md#database-full."
      - {alertname: EtcdDatabaseFull, eval_time: 4m, exp_alerts: []}
  - name: Notices the alarm of a member that runs Go's etcd
    interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{job="etcd", instance="a", server_id="a1", alarm_type="NOSPACE"}', values: 1 1}
    alert_rule_test:
      - alertname: EtcdDatabaseFull
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a}
            exp_annotations:
              summary: "The database of a is full; the cluster refuses writes."
              action: "See docs/emergencies/troubleshooting.md#database-full."
  - name: Warns above 80 % of the quota
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd", instance="a"}', values: 79x14 85x15}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd", instance="a"}', values: 100x30}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd", instance="a"}', values: 95x30}
      - {series: 'etcdpp_build_info{job="etcd", instance="a", version="1"}', values: 1x30}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd", instance="go"}', values: 10x30}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd", instance="go"}', values: 79x14 90x15}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd", instance="go"}', values: 100x30}
    alert_rule_test:
      - {alertname: EtcdDatabaseNearlyFull, eval_time: 14m, exp_alerts: []}
      - alertname: EtcdDatabaseNearlyFull
        eval_time: 26m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "The database of a uses 85% of its quota."
              action: "See docs/emergencies/troubleshooting.md#database-full."
          - exp_labels: {severity: warning, job: etcd, instance: go}
            exp_annotations:
              summary: "The database of go uses 90% of its quota."
              action: "See docs/emergencies/troubleshooting.md#database-full."
  - name: Fires with the alarm CORRUPT, before any call has failed
    interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{job="etcd", instance="a", server_id="a1", alarm_type="CORRUPT"}', values: _ _ 1 1 0}
      - {series: 'etcd_debugging_server_alarms{job="etcd", instance="b", server_id="a1", alarm_type="CORRUPT"}', values: _ _ 1 1 0}
      - {series: 'etcd_debugging_server_alarms{job="etcd", instance="a", server_id="a1", alarm_type="NOSPACE"}', values: 1x4}
    alert_rule_test:
      - {alertname: EtcdCorrupt, eval_time: 1m, exp_alerts: []}
      - alertname: EtcdCorrupt
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd}
            exp_annotations:
              summary: "The members of etcd hold different data; the cluster refuses writes."
              action: "See docs/emergencies/recover.md#choose-a-history."
      - {alertname: EtcdCorrupt, eval_time: 4m, exp_alerts: []}
  - name: Fires when calls to etcd fail with DataLoss
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{job="etcd", instance="a", grpc_code="DataLoss"}', values: 0 0 0 2}
      - {series: 'grpc_server_handled_total{job="other", instance="a", grpc_code="DataLoss"}', values: 0+1x3}
    alert_rule_test:
      - {alertname: EtcdCorrupt, eval_time: 2m, exp_alerts: []}
      - alertname: EtcdCorrupt
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd}
            exp_annotations:
              summary: "The members of etcd hold different data; the cluster refuses writes."
              action: "See docs/emergencies/recover.md#choose-a-history."
  - name: Reports a dispute that lasts
    interval: 1m
    input_series:
      - {series: 'etcdpp_digest_disputed{job="etcd", instance="a"}', values: 0 1 0 1x3}
    alert_rule_test:
      - {alertname: EtcdMembersDifferWithoutMajority, eval_time: 2m, exp_alerts: []}
      - alertname: EtcdMembersDifferWithoutMajority
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a}
            exp_annotations:
              summary: "a and another member hold different data, and no majority shows which is right."
              action: "Start the members that are down. See docs/emergencies/recover.md#choose-a-history."
  - name: Reports an old agreement, but not a member that has never had one
    interval: 1m
    input_series:
      - {series: 'etcdpp_digest_agreed_time_seconds{job="etcd", instance="a"}', values: 60x20}
      - {series: 'etcdpp_digest_agreed_time_seconds{job="etcd", instance="b"}', values: 0x20}
    alert_rule_test:
      - {alertname: EtcdStateNotCompared, eval_time: 15m, exp_alerts: []}
      - alertname: EtcdStateNotCompared
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "No majority has confirmed the state of a for 15 minutes."
              action: "Check whether the member lags, and whether it reaches the others' peer URLs."
  - name: Ignores a few failed writes
    interval: 1m
    input_series:
      - {series: 'etcd_server_proposals_failed_total{job="etcd", instance="a"}', values: 0+1x20 22+2x30}
    alert_rule_test:
      - {alertname: EtcdFailedProposals, eval_time: 20m, exp_alerts: []}
      - alertname: EtcdFailedProposals
        eval_time: 45m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "30 writes failed on a in 15 minutes."
              action: "Check whether the cluster has a stable leader."
  - name: Warns above 80 % of the file descriptors
    interval: 1m
    input_series:
      - {series: 'process_open_fds{job="etcd", instance="a"}', values: 70x14 90x15}
      - {series: 'process_max_fds{job="etcd", instance="a"}', values: 100x30}
    alert_rule_test:
      - {alertname: EtcdFewFileDescriptors, eval_time: 14m, exp_alerts: []}
      - alertname: EtcdFewFileDescriptors
        eval_time: 26m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "a uses 90% of its file descriptors."
              action: "Raise LimitNOFILE in the service file, and look for clients that never close connections."
  - name: Warns once of a prefix that stays near its quota
    interval: 1m
    input_series:
      - {series: 'etcdpp_prefix_quota_fullest_ratio{job="etcd", instance="a"}', values: 0.8x5 0.9x9}
      - {series: 'etcdpp_prefix_quota_fullest_ratio{job="etcd", instance="b"}', values: 0.8x5 0.9x9}
    alert_rule_test:
      - {alertname: EtcdPrefixNearlyFull, eval_time: 10m, exp_alerts: []}
      - alertname: EtcdPrefixNearlyFull
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd}
            exp_annotations:
              summary: "A prefix of etcd uses 90% of its quota."
              action: "'etcdctl quota list' names it. See docs/operate/quotas.md#when-a-prefix-is-full."
  - name: Reports a certificate that could not be loaded, for an hour
    interval: 1m
    input_series:
      - {series: 'etcdpp_tls_reload_failures_total{job="etcd", instance="a", use="peer"}', values: 0x2 1x70}
    alert_rule_test:
      - {alertname: EtcdCertificateNotLoaded, eval_time: 2m, exp_alerts: []}
      - alertname: EtcdCertificateNotLoaded
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a, use: peer}
            exp_annotations:
              summary: "a could not load a changed certificate or key; the previous one is still in use."
              action: "The log names the file and the reason. Replace the file with a correct one."
      - {alertname: EtcdCertificateNotLoaded, eval_time: 65m, exp_alerts: []}
  - name: Reports a token key that could not be loaded
    interval: 1m
    input_series:
      - {series: 'etcdpp_auth_key_reload_failures_total{job="etcd", instance="a"}', values: 0 1}
    alert_rule_test:
      - alertname: EtcdCertificateNotLoaded
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "a could not load a changed certificate or key; the previous one is still in use."
              action: "The log names the file and the reason. Replace the file with a correct one."
  - name: Reports a client that is locked out, but no scan and no health check
    interval: 1m
    input_series:
      - series: 'etcdpp_tls_rejected_handshakes_total{job="etcd", instance="a", use="client", cause="unknown_ca"}'
        values: 0 1 1 2 2 3 3 4 4 5 5 6 6 7
      - series: 'etcdpp_tls_rejected_handshakes_total{job="etcd", instance="a", use="client", cause="no_certificate"}'
        values: 0 200 400x11
      - series: 'etcdpp_tls_rejected_handshakes_total{job="etcd", instance="a", use="client", cause="other"}'
        values: 0+30x13
    alert_rule_test:
      - {alertname: EtcdHandshakesRejected, eval_time: 9m, exp_alerts: []}
      - alertname: EtcdHandshakesRejected
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a, use: client, cause: unknown_ca}
            exp_annotations:
              summary: "The client port of a keeps rejecting TLS handshakes: unknown_ca."
              action: "Run 'etcdctl doctor', which names the clients."
  - name: Warns seven days before a certificate expires
    interval: 1m
    input_series:
      - {series: 'etcdpp_tls_certificate_expiry_time_seconds{job="etcd", instance="a", use="client"}', values: 604920x5}
    alert_rule_test:
      - {alertname: EtcdCertificateExpires, eval_time: 1m, exp_alerts: []}
      - alertname: EtcdCertificateExpires
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a, use: client}
            exp_annotations:
              summary: "The client certificate of a expires in 6d 23h 59m 0s."
              action: "See docs/operate/security.md#certificates-that-expire."
  - name: Accepts that another member takes the archive over
    interval: 1m
    input_series:
      - {series: 'etcdpp_archive_active{job="etcd", instance="a"}', values: 1 1 0x6}
      - {series: 'etcdpp_archive_active{job="etcd", instance="b"}', values: 0 0 1 1 1 0x3}
    alert_rule_test:
      - {alertname: EtcdArchiveStopped, eval_time: 4m, exp_alerts: []}
      - alertname: EtcdArchiveStopped
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd}
            exp_annotations:
              summary: "No member writes the archive of etcd."
              action: "The log says why: look for 'archive cannot be written'. It continues by itself."
  - name: Reports an archive that is more than 10 s behind
    interval: 1m
    input_series:
      - {series: 'etcdpp_archive_behind_seconds{job="etcd", instance="a"}', values: 5x2 30x3}
    alert_rule_test:
      - {alertname: EtcdArchiveBehind, eval_time: 2m, exp_alerts: []}
      - alertname: EtcdArchiveBehind
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "a has stored nothing restorable in the archive for 30s."
              action: "Check whether the archive's storage is slow, full or gone, or refuses the large parts of a copy."
  - name: Reports another history at once
    interval: 1m
    input_series:
      - {series: 'etcdpp_archive_foreign_histories{job="etcd", instance="a"}', values: 0 1}
    alert_rule_test:
      - {alertname: EtcdArchiveHasAnotherHistory, eval_time: 0m, exp_alerts: []}
      - alertname: EtcdArchiveHasAnotherHistory
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a}
            exp_annotations:
              summary: "The archive of a has data that this cluster lacks. It may have started empty, or be a clone."
              action: "See docs/emergencies/restore.md#several-histories."
  - name: Reports damage in the archive
    interval: 1m
    input_series:
      - {series: 'etcdpp_archive_damage_found_total{job="etcd", instance="a"}', values: 0 0 1}
    alert_rule_test:
      - {alertname: EtcdArchiveDamaged, eval_time: 1m, exp_alerts: []}
      - alertname: EtcdArchiveDamaged
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "a has found damaged or missing objects in the archive."
              action: "Run 'etcdutl archive check' to see what is lost, and look for a failing disk."
  - name: Reports a damaged member
    interval: 1m
    input_series:
      - {series: 'etcdpp_condition{job="etcd", instance="a", condition="sound"}', values: 1x2 0x3}
      - {series: 'etcdpp_condition{job="etcd", instance="a", condition="damaged"}', values: 0x2 1x3}
    alert_rule_test:
      - {alertname: EtcdMemberDamaged, eval_time: 2m, exp_alerts: []}
      - alertname: EtcdMemberDamaged
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a, condition: damaged}
            exp_annotations:
              summary: "a has wrong data (damaged) and has not begun its repair."
              action: "Look for 'repair is waiting' or 'member is fenced' in its log, and see docs/emergencies/recover.md#a-damaged-member."
  - name: Gives a repair 15 minutes
    interval: 1m
    input_series:
      - {series: 'etcdpp_condition{job="etcd", instance="a", condition="repairing"}', values: 1x20}
    alert_rule_test:
      - {alertname: EtcdMemberWaitsForData, eval_time: 14m, exp_alerts: []}
      - alertname: EtcdMemberWaitsForData
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a, condition: repairing}
            exp_annotations:
              summary: "a has been repairing for 15 minutes."
              action: "Look for 'repair is waiting' or 'waiting to join a cluster' in its log, and see docs/emergencies/recover.md#a-damaged-member."
  - name: Reports a repair for an hour, although its counter begins at 1
    interval: 1m
    input_series:
      - {series: 'etcdpp_repairs_total{job="etcd", instance="a", kind="new-db", outcome="finished"}', values: _ _ 1x70}
    alert_rule_test:
      - {alertname: EtcdMemberRepaired, eval_time: 1m, exp_alerts: []}
      - alertname: EtcdMemberRepaired
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a, kind: new-db, outcome: finished}
            exp_annotations:
              summary: "A repair of a has finished (new-db)."
              action: "Look for 'repair is starting' in its log, and check its disk and memory."
      - {alertname: EtcdMemberRepaired, eval_time: 65m, exp_alerts: []}
  - name: Reports damage that the scrub has repaired
    interval: 1m
    input_series:
      - {series: 'etcdpp_scrub_repairs_total{job="etcd", instance="a", file="wal"}', values: 0 0 1}
    alert_rule_test:
      - {alertname: EtcdScrubRepairedDamage, eval_time: 1m, exp_alerts: []}
      - alertname: EtcdScrubRepairedDamage
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a, file: wal}
            exp_annotations:
              summary: "a has repaired damage in its wal file."
              action: "No data was lost, but the disk has returned wrong bytes. Check it, and replace it if this happens again."
  - name: Reports skipped writes of the v2 API
    interval: 1m
    input_series:
      - {series: 'etcdpp_skipped_v2_writes_total{job="etcd", instance="a"}', values: 0 0 1}
    alert_rule_test:
      - {alertname: EtcdSkippedV2Writes, eval_time: 1m, exp_alerts: []}
      - alertname: EtcdSkippedV2Writes
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a}
            exp_annotations:
              summary: "a has skipped writes of the v2 API, which only members of etcd 3.5 have."
              action: "Replace no further member. Move that client to the v3 API, and see docs/start/migration.md#checklist."
  - name: Accepts two restarts, but not three
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="etcd", instance="a"}', values: 1 60 120 120 240}
    alert_rule_test:
      - {alertname: EtcdRestarts, eval_time: 3m, exp_alerts: []}
      - alertname: EtcdRestarts
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "a restarted 3 times in 30 minutes."
              action: "Look for the last line with level fatal in the log, and see docs/emergencies/troubleshooting.md#fatal-log-lines."
  - name: Tells a member that stands still from an idle one and from one that catches up
    interval: 1m
    input_series:
      - {series: 'etcd_server_proposals_committed_total{job="etcd", instance="a"}', values: 100x20}
      - {series: 'etcd_server_proposals_applied_total{job="etcd", instance="a"}', values: 100x20}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 1x20}
      - {series: 'etcd_server_proposals_applied_total{job="etcd", instance="b"}', values: 90x20}
      - {series: 'etcd_server_has_leader{job="etcd", instance="b"}', values: 1x20}
      - {series: 'etcd_server_proposals_applied_total{job="etcd", instance="c"}', values: 10+1x20}
      - {series: 'etcd_server_has_leader{job="etcd", instance="c"}', values: 1x20}
    alert_rule_test:
      - {alertname: EtcdMemberStalled, eval_time: 3m, exp_alerts: []}
      - alertname: EtcdMemberStalled
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: b}
            exp_annotations:
              summary: "b has a leader, but is behind and applies no entries."
              action: "Check the MTU of its network, and run 'etcdctl doctor'."
  - name: Reports lost large packets, and for an hour a handover for that reason
    interval: 1m
    input_series:
      - {series: 'etcdpp_large_packets_lost{job="etcd", instance="a"}', values: 0 0 1 1 1 0x65}
      - {series: 'etcdpp_mtu_handover_time_seconds{job="etcd", instance="b"}', values: 0 0 120x68}
    alert_rule_test:
      - {alertname: EtcdLargePacketsLost, eval_time: 1m, exp_alerts: []}
      - alertname: EtcdLargePacketsLost
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "a loses large packets, or did so as the leader."
              action: "Check the MTU of its network, and run 'etcdctl doctor'."
          - exp_labels: {severity: warning, job: etcd, instance: b}
            exp_annotations:
              summary: "b loses large packets, or did so as the leader."
              action: "Check the MTU of its network, and run 'etcdctl doctor'."
      - {alertname: EtcdLargePacketsLost, eval_time: 63m, exp_alerts: []}
  - name: Reports a write that does not return
    interval: 1m
    input_series:
      - {series: 'etcdpp_wal_write_waiting_seconds{job="etcd", instance="a"}', values: 0 6 0 30 90}
    alert_rule_test:
      - {alertname: EtcdDiskHangs, eval_time: 2m, exp_alerts: []}
      - alertname: EtcdDiskHangs
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a}
            exp_annotations:
              summary: "A write has waited 1m 30s for the disk of a."
              action: "See docs/emergencies/troubleshooting.md#a-slow-disk."
  - name: Compares the free space with a segment
    interval: 1m
    input_series:
      - series: 'etcdpp_volume_free_bytes{job="etcd", instance="a", volume="wal"}'
        values: 65000000 3000000
    alert_rule_test:
      - {alertname: EtcdDiskFull, eval_time: 0m, exp_alerts: []}
      - alertname: EtcdDiskFull
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a, volume: wal}
            exp_annotations:
              summary: "The wal disk of a has no space for another segment of the WAL."
              action: "See docs/emergencies/troubleshooting.md#disk-full."
  - name: Compares the free space with what the quota still allows
    interval: 1m
    input_series:
      - series: 'etcdpp_volume_free_bytes{job="etcd", instance="a", volume="data"}'
        values: 1000000000x15
      - series: 'etcdpp_volume_free_bytes{job="etcd", instance="a", volume="wal"}'
        values: 200000000x15
      - {series: 'etcd_server_quota_backend_bytes{job="etcd", instance="a"}', values: 2000000000x15}
      - series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd", instance="a"}'
        values: 1000000000x15
      - series: 'etcdpp_volume_free_bytes{job="etcd", instance="b", volume="data"}'
        values: 1000000000x15
      - series: 'etcdpp_volume_free_bytes{job="etcd", instance="b", volume="wal"}'
        values: 100000000x15
      - {series: 'etcd_server_quota_backend_bytes{job="etcd", instance="b"}', values: 2000000000x15}
      - series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd", instance="b"}'
        values: 1500000000x15
    alert_rule_test:
      - {alertname: EtcdDiskTooSmall, eval_time: 9m, exp_alerts: []}
      - alertname: EtcdDiskTooSmall
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a, volume: data}
            exp_annotations:
              summary: "The data disk of a may fill up before the database reaches its quota."
              action: "Enlarge the disk, or lower --quota-backend-bytes."
          - exp_labels: {severity: warning, job: etcd, instance: b, volume: wal}
            exp_annotations:
              summary: "The wal disk of b may fill up before the database reaches its quota."
              action: "Enlarge the disk, or lower --quota-backend-bytes."
  - name: Warns seven days before a CA expires, once for each member
    interval: 1m
    input_series:
      - series: 'etcdpp_tls_issuer_expiry_time_seconds{job="etcd", instance="a", use="client"}'
        values: 604920x5
      - series: 'etcdpp_tls_issuer_expiry_time_seconds{job="etcd", instance="a", use="peer"}'
        values: 604920x5
      - series: 'etcdpp_tls_issuer_expiry_time_seconds{job="etcd", instance="b", use="client"}'
        values: 9000000x5
      - series: 'etcdpp_tls_trusted_ca_expiry_time_seconds{job="etcd", instance="b", use="client"}'
        values: 604920x5
    alert_rule_test:
      - {alertname: EtcdCACertificateExpires, eval_time: 1m, exp_alerts: []}
      - alertname: EtcdCACertificateExpires
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "A CA certificate of a expires in 6d 23h 59m 0s."
              action: "See docs/operate/security.md#certificates-that-expire."
          - exp_labels: {severity: warning, job: etcd, instance: b}
            exp_annotations:
              summary: "A CA certificate of b expires in 6d 23h 59m 0s."
              action: "See docs/operate/security.md#certificates-that-expire."
  - name: Reports an archive that each host has for itself
    interval: 1m
    input_series:
      - {series: 'etcdpp_archive_shared{job="etcd", instance="a"}', values: 1x10}
      - {series: 'etcdpp_archive_shared{job="etcd", instance="b"}', values: 1 0x9}
    alert_rule_test:
      - {alertname: EtcdArchiveNotShared, eval_time: 5m, exp_alerts: []}
      - alertname: EtcdArchiveNotShared
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: b}
            exp_annotations:
              summary: "b does not see the files of the archive's writer."
              action: "--archive-to must name storage that all members share."
