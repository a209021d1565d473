{{- if (.Values.networkPolicy).enabled }}
{{- $members := dict "podSelector" (dict "matchLabels" (include "etcdpp.selector" . | fromYaml)) -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "etcdpp.metadata" (dict "root" . "name" (include "etcdpp.name" .)) }}
spec:
  {{- toYaml $members | nindent 2 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2379 }, { port: 2380 }]
      from: {{ list $members | toJson }}
    - ports: [{ port: 2379 }]
      from: {{ .Values.networkPolicy.clients | default (list (dict "podSelector" dict)) | toJson }}
    - ports: [{ port: 2381 }]
      {{- with .Values.networkPolicy.monitoring }}
      from: {{ toJson . }}
      {{- end }}
{{- end }}
