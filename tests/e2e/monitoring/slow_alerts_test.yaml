# The cases that span hours or days. Their rules are evaluated rarely, which saves CPU time.
rule_files: [../../../packaging/monitoring/alerts.yaml]
evaluation_interval: 30m
tests:
  - name: Accepts the check of any member, and waits a day for a missing one
    interval: 5m
    input_series:
      - {series: 'etcdpp_archive_checked_time_seconds{job="etcd", instance="a"}', values: 0x700}
      - {series: 'etcdpp_archive_checked_time_seconds{job="etcd", instance="b"}', values: 7200x700}
    alert_rule_test:
      - {alertname: EtcdArchiveNotChecked, eval_time: 49h, exp_alerts: []}
      - alertname: EtcdArchiveNotChecked
        eval_time: 51h
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd}
            exp_annotations:
              summary: "The archive of etcd has not been restored for a check for more than a day."
              action: "Remove this rule if --archive-check=false is set. Else look for 'archive check failed' and 'the archive could not be checked' in the logs, and whether the data disk has space for another database."
  - name: Reports a scrub that has never finished, but not one that runs or is off
    interval: 5m
    input_series:
      - {series: 'etcdpp_scrub_finished_time_seconds{job="etcd", instance="a"}', values: 0x110}
      - {series: 'etcdpp_scrub_interval_seconds{job="etcd", instance="a"}', values: 3600x110}
      - {series: 'process_start_time_seconds{job="etcd", instance="a"}', values: 0x110}
      - {series: 'etcdpp_scrub_finished_time_seconds{job="etcd", instance="b"}', values: 0+300x110}
      - {series: 'etcdpp_scrub_interval_seconds{job="etcd", instance="b"}', values: 3600x110}
      - {series: 'process_start_time_seconds{job="etcd", instance="b"}', values: 0x110}
      - {series: 'etcdpp_scrub_finished_time_seconds{job="etcd", instance="c"}', values: 0x110}
      - {series: 'etcdpp_scrub_interval_seconds{job="etcd", instance="c"}', values: 0x110}
      - {series: 'process_start_time_seconds{job="etcd", instance="c"}', values: 0x110}
    alert_rule_test:
      - {alertname: EtcdScrubOverdue, eval_time: 8h, exp_alerts: []}
      - alertname: EtcdScrubOverdue
        eval_time: 9h
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations:
              summary: "a has not finished a scrub for 9h 0m 0s, so damage may go unnoticed."
              action: "The scrub gives way to the WAL. Check whether the disk is overloaded, or --background-io-limit too low."
