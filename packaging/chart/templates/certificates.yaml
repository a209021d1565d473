{{- with (.Values.tls.certManager).issuerRef }}
{{- $name := include "etcdpp.name" $ }}
{{- $clusterDomain := $.Values.clusterDomain | default "cluster.local" }}
{{- /* With wildcards, the certificates also fit members that are added later. */}}
{{- $hosts := list (printf "*.%s" (include "etcdpp.domain" $)) (printf "%s.%s.svc" $name $.Release.Namespace) }}
{{- range $secret := list $.Values.tls.clientSecret $.Values.tls.peerSecret | compact | uniq }}
{{- $commonName := ternary (include "etcdpp.peerName" $) $name (eq $secret $.Values.tls.peerSecret) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "etcdpp.metadata" (dict "root" $ "name" $secret) }}
spec:
  secretName: {{ include "etcdpp.string" $secret }}
  issuerRef:
    {{- include "etcdpp.strings" (list $.Values.tls.certManager.issuerRef) | nindent 4 }}
  commonName: {{ toJson $commonName }}
  usages: [digital signature, key encipherment, server auth, client auth]
  dnsNames:
    {{- range list $name $commonName | uniq }}
    - {{ toJson . }}
    {{- end }}
    - {{ printf "%s.%s" $name $.Release.Namespace | toJson }}
    {{- range $hosts }}
    - {{ toJson . }}
    - {{ printf "%s.%s" . $clusterDomain | toJson }}
    {{- end }}
{{- end }}
{{- end }}
