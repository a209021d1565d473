{{- /*
Flags that matter only to a member with an empty volume. A change of them restarts no pod.
initial-cluster is also the wanted list of --shrink-on-stop.
*/}}
{{- $isGuarded := and .Values.persistence.enabled (include "etcdpp.hasRun" .) }}
{{- $flags := dict "initial-cluster" (include "etcdpp.initialCluster" .) }}
{{- $_ := set $flags "initial-cluster-state" (ternary "existing" (.Values.initialClusterState | default "new") (not (empty $isGuarded))) }}
{{- if (.Values.restore).fromArchive }}
{{- $_ = merge $flags (dict "restore-from" "archive" "restore-to" .Values.restore.to "restore-history" .Values.restore.history) }}
{{- end }}
{{- /* A file would win over the user's variable. */}}
{{- range .Values.extraEnv }}
{{- if hasPrefix "ETCD_" (toString .name) }}
{{- $_ = unset $flags (trimPrefix "ETCD_" .name | lower | replace "_" "-") }}
{{- end }}
{{- end -}}
apiVersion: v1
kind: Secret
{{ include "etcdpp.metadata" (dict "root" . "name" (printf "%s-flags" (include "etcdpp.name" .))) }}
data:
  {{- range $flag, $value := $flags }}
  {{- with include "etcdpp.text" $value }}
  {{ $flag }}: {{ b64enc . | toJson }}
  {{- end }}
  {{- end }}
