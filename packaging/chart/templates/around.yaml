{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
{{ include "etcdpp.metadata" (dict "root" . "name" (include "etcdpp.serviceAccount" .) "annotations" .Values.serviceAccount.annotations) }}
{{- end }}
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "etcdpp.metadata" (dict "root" . "name" (include "etcdpp.name" .)) }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "etcdpp.selector" . | nindent 6 }}
{{- end }}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "etcdpp.metadata" (dict "root" . "name" (include "etcdpp.name" .) "labels" .Values.serviceMonitor.labels) }}
spec:
  selector:
    matchLabels:
      {{- include "etcdpp.selector" . | nindent 6 }}
  endpoints:
    - port: metrics
      interval: {{ include "etcdpp.string" .Values.serviceMonitor.interval }}
      {{- /* The job is named after the Service, and the alerts need "etcd" in that name. */}}
      {{- if not (contains "etcd" (include "etcdpp.name" .)) }}
      relabelings:
        - { targetLabel: job, replacement: {{ printf "etcd-%s" (include "etcdpp.name" .) | toJson }} }
      {{- end }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "etcdpp.metadata" (dict "root" . "name" (include "etcdpp.name" .) "labels" .Values.prometheusRule.labels) }}
spec:
  {{- .Files.Get "alerts.yaml" | nindent 2 }}
{{- end }}
