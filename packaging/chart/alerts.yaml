# Alert rules for Prometheus. The jobs that scrape etcd have "etcd" in their names. Each cluster has a
# job of its own, or a namespace. The pages named here are in /usr/share/doc/etcdpp/.
groups:
  - name: etcd
    rules:
      - alert: EtcdNoQuorum
        # A target counts 1 if it is up and -1 if it is down. A replica does not vote; one that is
        # down is known by its last metrics. A member that is alone is a quorum by itself.
        expr: |-
          sum by (job, namespace) (
            2 * up{job=~".*etcd.*"} - 1
            unless on (job, namespace, instance) (
              last_over_time(etcdpp_replica_lag_seconds[1d])
              and last_over_time(etcd_server_is_learner[1d]) == 1
            )
          ) <= 0
          unless on (job, namespace) etcdpp_witness_state{state="alone"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "etcd {{ $labels.job }}: fewer than a majority of members are up; writes fail."
          action: "Start the stopped members. If their disks are lost, see docs/emergencies/recover.md#lost-quorum."
      - alert: EtcdWitnessAlone
        # The witness's rules have no "for", since each change of the reason would restart it.
        expr: |-
          (etcdpp_witness_since_time_seconds < time() - 300)
          * on (job, namespace, instance) group_left (reason) (etcdpp_witness_problem == 1)
          and on (job, namespace, instance) etcdpp_witness_state{state="alone"} == 1
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} has been alone since {{ $value | humanizeTimestamp }}, so new
            writes have one copy: {{ $labels.reason }}.
          action: "See docs/operate/two-machines.md#states."
      - alert: EtcdWitnessUnprotected
        expr: |-
          (etcdpp_witness_since_time_seconds < time() - 300)
          * on (job, namespace, instance) group_left (reason) (etcdpp_witness_problem == 1)
          and on (job, namespace, instance) etcdpp_witness_state{state="unprotected"} == 1
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} is unprotected, so the loss of a member may stop the cluster:
            {{ $labels.reason }}.
          action: "See docs/operate/two-machines.md#states."
      - alert: EtcdMemberDown
        expr: up{job=~".*etcd.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "etcd member {{ $labels.instance }} has been down for five minutes."
          action: "Read the member's log. See docs/emergencies/recover.md#replace-a-member."
      - alert: EtcdMemberMissing
        # A Pending or deleted pod is not a target, so it has no `up`. The other members still list it.
        # The rule finds members that are neither scraped nor connected, if targets are missing.
        expr: |-
          max by (job, namespace, Remote) (etcd_network_known_peers == 1)
          unless on (job, namespace, Remote) (
            etcd_network_active_peers == 1 or label_replace(etcd_server_id, "Remote", "$1", "server_id", "(.*)")
          )
          and on (job, namespace) (
            max by (job, namespace) (count by (job, namespace, instance) (etcd_network_known_peers == 1))
            > count by (job, namespace) (up{job=~".*etcd.*"})
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.Remote }} of {{ $labels.job }} is gone: it is not a target, and no other member reaches it."
          action: "Look for a Pending pod. 'etcdctl member list' has its name. See docs/emergencies/troubleshooting.md#a-member-does-not-answer."
      - alert: EtcdFewerMembersThanPods
        # The Helm chart removes a member that stays away, which ends EtcdMemberMissing. The rule needs
        # kube-state-metrics, and the label "service" that a ServiceMonitor gives to its targets.
        expr: |-
          max by (job, namespace, service) (count by (job, namespace, service, instance) (etcd_network_known_peers == 1))
          < on (namespace, service) group_left
          max by (namespace, service) (label_replace(kube_statefulset_replicas, "service", "$1-peers", "statefulset", "(.*)"))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} members, which is fewer than its replicaCount."
          action: "Look for a Pending pod; it joins again when it runs. See docs/start/kubernetes.md#scale."
      - alert: EtcdClusterMissing
        expr: |-
          count by (job, namespace) (last_over_time(etcd_server_has_leader{job=~".*etcd.*"}[1h]))
          unless count by (job, namespace) (up{job=~".*etcd.*"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "All targets of {{ $labels.job }} are gone."
          action: "Look for Pending pods. If the cluster was removed on purpose, this alert ends after an hour."
      - alert: EtcdMembersDisconnected
        expr: |-
          etcd_network_active_peers == 0
          and on (job, namespace, instance, Remote) etcd_network_known_peers == 1
          and on (job, namespace, Remote) label_replace(etcd_server_id, "Remote", "$1", "server_id", "(.*)")
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no connection to member {{ $labels.Remote }}, although both run."
          action: "Look for a network partition: check the firewall, the peer URLs and the peer certificates."
      - alert: EtcdMemberStalled
        expr: |-
          changes(etcd_server_proposals_applied_total[2m]) == 0
          and etcd_server_proposals_applied_total < on (job, namespace) group_left
            max by (job, namespace) (etcd_server_proposals_committed_total offset 1m)
          and etcd_server_has_leader == 1
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a leader, but is behind and applies no entries."
          action: "Check the MTU of its network, and run 'etcdctl doctor'."
      - alert: EtcdLargePacketsLost
        expr: |-
          etcdpp_large_packets_lost == 1
          or time() - (etcdpp_mtu_handover_time_seconds > 0) < 3600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} loses large packets, or did so as the leader."
          action: "Check the MTU of its network, and run 'etcdctl doctor'."
      - alert: EtcdNoLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "etcd member {{ $labels.instance }} has no leader."
          action: "Check the network between the members and whether a majority is up."
      - alert: EtcdManyLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total[15m]) >= 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.job }} changed {{ $value | humanize }} times in 15 minutes."
          action: "Look for slow disks and a slow network; raise --heartbeat-interval and --election-timeout."
      - alert: EtcdSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.128
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} needs {{ $value | humanizeDuration }} to sync the log (p99)."
          action: "Move the data to a faster disk, or other writers away from it."
      - alert: EtcdDiskHangs
        # EtcdSlowDisk sees only the syncs that have ended.
        expr: etcdpp_wal_write_waiting_seconds > 5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            A write has waited {{ $value | humanizeDuration }} for the disk of {{ $labels.instance
            }}.
          action: "See docs/emergencies/troubleshooting.md#a-slow-disk."
      - alert: EtcdDiskFull
        expr: etcdpp_volume_free_bytes < 64e6
        labels: {severity: critical}
        annotations:
          summary: >-
            The {{ $labels.volume }} disk of {{ $labels.instance }} has no space for another segment
            of the WAL.
          action: "See docs/emergencies/troubleshooting.md#disk-full."
      - alert: EtcdDiskTooSmall
        # It needs space for two segments of the WAL, and for the database to reach its quota.
        expr: |-
          etcdpp_volume_free_bytes < 128e6
          or etcdpp_volume_free_bytes{volume="data"} - 128e6 < ignoring (volume) group_left ()
            (etcd_server_quota_backend_bytes - etcd_mvcc_db_total_size_in_bytes)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.volume }} disk of {{ $labels.instance }} may fill up before the database
            reaches its quota.
          action: "Enlarge the disk, or lower --quota-backend-bytes."
      - alert: EtcdDatabaseFull
        expr: etcdpp_space_level >= 3 or max without (server_id, alarm_type) (etcd_debugging_server_alarms{alarm_type="NOSPACE"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "The database of {{ $labels.instance }} is full; the cluster refuses writes."
          action: "See docs/emergencies/troubleshooting.md#database-full."
      - alert: EtcdDatabaseNearlyFull
        # The quota of Go's etcd applies to the file, with its free pages.
        expr: |-
          (
            etcd_mvcc_db_total_size_in_bytes unless on (job, namespace, instance) etcdpp_build_info
            or etcd_mvcc_db_total_size_in_use_in_bytes
          ) / etcd_server_quota_backend_bytes > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The database of {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota."
          action: "See docs/emergencies/troubleshooting.md#database-full."
      - alert: EtcdCorrupt
        expr: |-
          max by (job, namespace) (etcd_debugging_server_alarms{alarm_type="CORRUPT"}) == 1
          or sum by (job, namespace) (increase(grpc_server_handled_total{job=~".*etcd.*", grpc_code="DataLoss"}[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "The members of {{ $labels.job }} hold different data; the cluster refuses writes."
          action: "See docs/emergencies/recover.md#choose-a-history."
      - alert: EtcdMembersDifferWithoutMajority
        expr: etcdpp_digest_disputed == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} and another member hold different data, and no majority shows which is right."
          action: "Start the members that are down. See docs/emergencies/recover.md#choose-a-history."
      - alert: EtcdStateNotCompared
        # A comparison needs both members of a pair, and follows soon after the other's return.
        expr: |-
          etcdpp_digest_agreed_time_seconds > 0 and time() - etcdpp_digest_agreed_time_seconds > 900
          unless on (job, namespace) max_over_time(etcdpp_witness_state{state="alone"}[5m]) == 1
        labels: {severity: warning}
        annotations:
          summary: "No majority has confirmed the state of {{ $labels.instance }} for 15 minutes."
          action: "Check whether the member lags, and whether it reaches the others' peer URLs."
      - alert: EtcdFailedProposals
        expr: increase(etcd_server_proposals_failed_total[15m]) > 20
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} writes failed on {{ $labels.instance }} in 15 minutes."
          action: "Check whether the cluster has a stable leader."
      - alert: EtcdFewFileDescriptors
        expr: process_open_fds{job=~".*etcd.*"} / process_max_fds{job=~".*etcd.*"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors."
          action: "Raise LimitNOFILE in the service file, and look for clients that never close connections."
      - alert: EtcdPrefixNearlyFull
        expr: max by (job, namespace) (etcdpp_prefix_quota_fullest_ratio) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A prefix of {{ $labels.job }} uses {{ $value | humanizePercentage }} of its quota."
          action: "'etcdctl quota list' names it. See docs/operate/quotas.md#when-a-prefix-is-full."
      - alert: EtcdCertificateNotLoaded
        expr: increase(etcdpp_tls_reload_failures_total[1h]) > 0 or increase(etcdpp_auth_key_reload_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not load a changed certificate or key; the previous one is still in use."
          action: "The log names the file and the reason. Replace the file with a correct one."
      - alert: EtcdHandshakesRejected
        expr: increase(etcdpp_tls_rejected_handshakes_total{cause!~"other|revoked"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.use }} port of {{ $labels.instance }} keeps rejecting TLS handshakes: {{ $labels.cause }}."
          action: "Run 'etcdctl doctor', which names the clients."
      - alert: EtcdCertificateExpires
        expr: etcdpp_tls_certificate_expiry_time_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.use }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          action: "See docs/operate/security.md#certificates-that-expire."
      - alert: EtcdCACertificateExpires
        expr: |-
          min by (job, namespace, instance) (
            etcdpp_tls_issuer_expiry_time_seconds - time() < 7 * 86400
            or etcdpp_tls_trusted_ca_expiry_time_seconds - time() < 7 * 86400
          )
        labels: {severity: warning}
        annotations:
          summary: >-
            A CA certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
          action: "See docs/operate/security.md#certificates-that-expire."
      - alert: EtcdArchiveStopped
        expr: sum by (job, namespace) (etcdpp_archive_active) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "No member writes the archive of {{ $labels.job }}."
          action: "The log says why: look for 'archive cannot be written'. It continues by itself."
      - alert: EtcdArchiveBehind
        expr: etcdpp_archive_behind_seconds > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has stored nothing restorable in the archive for {{ $value | humanizeDuration }}."
          action: "Check whether the archive's storage is slow, full or gone, or refuses the large parts of a copy."
      - alert: EtcdArchiveNotShared
        expr: etcdpp_archive_shared == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not see the files of the archive's writer."
          action: "--archive-to must name storage that all members share."
      - alert: EtcdArchiveHasAnotherHistory
        expr: etcdpp_archive_foreign_histories > 0
        labels: {severity: critical}
        annotations:
          summary: "The archive of {{ $labels.instance }} has data that this cluster lacks. It may have started empty, or be a clone."
          action: "See docs/emergencies/restore.md#several-histories."
      - alert: EtcdArchiveDamaged
        expr: increase(etcdpp_archive_damage_found_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found damaged or missing objects in the archive."
          action: "Run 'etcdutl archive check' to see what is lost, and look for a failing disk."
      - alert: EtcdArchiveNotChecked
        expr: time() - max by (job, namespace) (etcdpp_archive_checked_time_seconds) > 86400  # 0: never
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} has not been restored for a check for more than a day."
          action: "Remove this rule if --archive-check=false is set. Else look for 'archive check failed' and 'the archive could not be checked' in the logs, and whether the data disk has space for another database."
      - alert: EtcdMemberDamaged
        expr: etcdpp_condition{condition=~"damaged|differs|leaving"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has wrong data ({{ $labels.condition }}) and has not begun its repair."
          action: "Look for 'repair is waiting' or 'member is fenced' in its log, and see docs/emergencies/recover.md#a-damaged-member."
      - alert: EtcdMemberWaitsForData
        expr: etcdpp_condition{condition=~"repairing|empty"} == 1
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has been {{ $labels.condition }} for 15 minutes."
          action: "Look for 'repair is waiting' or 'waiting to join a cluster' in its log, and see docs/emergencies/recover.md#a-damaged-member."
      - alert: EtcdMemberRepaired
        # The counter begins with the process, and repairs happen at its start.
        expr: etcdpp_repairs_total > 0 unless etcdpp_repairs_total offset 1h > 0
        labels: {severity: warning}
        annotations:
          summary: "A repair of {{ $labels.instance }} has {{ $labels.outcome }} ({{ $labels.kind }})."
          action: "Look for 'repair is starting' in its log, and check its disk and memory."
      - alert: EtcdSkippedV2Writes
        expr: increase(etcdpp_skipped_v2_writes_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has skipped writes of the v2 API, which only members of etcd 3.5 have."
          action: "Replace no further member. Move that client to the v3 API, and see docs/start/migration.md#checklist."
      - alert: EtcdScrubOverdue
        expr: time() - (etcdpp_scrub_finished_time_seconds > 0 or process_start_time_seconds) > 2 * (etcdpp_scrub_interval_seconds > 0) + 6 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not finished a scrub for {{ $value | humanizeDuration }}, so damage may go unnoticed."
          action: "The scrub gives way to the WAL. Check whether the disk is overloaded, or --background-io-limit too low."
      - alert: EtcdScrubRepairedDamage
        expr: increase(etcdpp_scrub_repairs_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has repaired damage in its {{ $labels.file }} file."
          action: "No data was lost, but the disk has returned wrong bytes. Check it, and replace it if this happens again."
      - alert: EtcdRestarts
        expr: changes(process_start_time_seconds{job=~".*etcd.*"}[30m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarted {{ $value }} times in 30 minutes."
          action: "Look for the last line with level fatal in the log, and see docs/emergencies/troubleshooting.md#fatal-log-lines."
