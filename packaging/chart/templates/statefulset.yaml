{{- include "etcdpp.checkValues" . }}
{{- $name := include "etcdpp.name" . }}
{{- $pod := include "etcdpp.pod" . }}
{{- $annotations := dict "etcdpp/pod-checksum" (fromYaml $pod | toJson | sha256sum) }}
{{- with include "etcdpp.hasRun" . }}
{{- $_ := set $annotations "etcdpp/has-run" . }}
{{- end }}
{{- with int .Values.replicaCount | default (include "etcdpp.lastCount" . | int) }}
{{- $_ := set $annotations "etcdpp/last-count" . }}
{{- end }}
{{- include "etcdpp.checkChange" (dict "root" . "annotations" $annotations) -}}
apiVersion: apps/v1
kind: StatefulSet
{{ include "etcdpp.metadata" (dict "root" . "name" $name "annotations" $annotations) }}
spec:
  serviceName: {{ $name }}-peers
  replicas: {{ int .Values.replicaCount }}
  podManagementPolicy: Parallel  # the first member becomes ready only once a quorum runs
  selector:
    matchLabels:
      {{- include "etcdpp.selector" . | nindent 6 }}
  template:
    {{- $pod | nindent 4 }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes:
          {{- toYaml .Values.persistence.accessModes | nindent 10 }}
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ include "etcdpp.string" (ternary "" . (eq (toString .) "-")) }}
        {{- end }}
        resources:
          requests:
            storage: {{ include "etcdpp.string" .Values.persistence.size }}
  {{- end }}
