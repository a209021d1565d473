{{- $members := dict "podSelector" (dict "matchLabels" (include "etcdpp.selector" . | fromYaml)) -}}
{{- $isEnabled := (.Values.networkPolicy).enabled }}
{{- if or $isEnabled (include "etcdpp.closesPeerPort" .) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "etcdpp.metadata" (dict "root" . "name" (include "etcdpp.name" .)) }}
spec:
  {{- toYaml $members | nindent 2 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2379 }, { port: 2380 }]
      from: {{ list $members | toJson }}
    {{- if $isEnabled }}
    - ports: [{ port: 2379 }]
      from: {{ .Values.networkPolicy.clients | default (list (dict "podSelector" dict)) | toJson }}
    - ports: [{ port: 2381 }]
      {{- with .Values.networkPolicy.monitoring }}
      from: {{ toJson . }}
      {{- end }}
    {{- else }}
    {{- /* A network plugin without port ranges takes only the first port of each range. */}}
    - ports:
        - { port: 1, endPort: 2378 }
        - { port: 2379 }
        - { port: 2381, endPort: 65535 }
        - { protocol: UDP }
        - { protocol: SCTP }
    {{- end }}
{{- end }}
