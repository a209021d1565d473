{{- define "etcdpp.app" -}}
{{- .Values.nameOverride | default .Chart.Name | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{- define "etcdpp.name" -}}
{{- $app := include "etcdpp.app" . -}}
{{- $usual := ternary .Release.Name (printf "%s-%s" .Release.Name $app) (contains $app .Release.Name) -}}
{{- .Values.fullnameOverride | default $usual | trunc 50 | trimSuffix "-" -}}
{{- end -}}

{{- /* Helm reads 1000000 in a file of values as a float, which would be printed as 1e+06. */ -}}
{{- define "etcdpp.text" -}}
{{- if and (kindIs "float64" .) (eq (floor .) .) -}}
{{- if or (gt . 9e15) (lt . -9e15) -}}
{{- fail (printf "YAML has read a value as the number %v, and lost digits of it: put it in quotes" .) -}}
{{- end -}}
{{- int64 . -}}
{{- else if not (kindIs "invalid" .) -}}
{{- . -}}
{{- end -}}
{{- end -}}

{{- /* The value as a string of YAML, whatever it looks like. */ -}}
{{- define "etcdpp.string" -}}
{{- include "etcdpp.text" . | toJson -}}
{{- end -}}

{{- /* A list of maps as one map of strings, for labels and annotations. Later maps win. */ -}}
{{- define "etcdpp.strings" -}}
{{- $all := dict -}}
{{- range . -}}
{{- range $key, $value := . -}}
{{- if not (kindIs "invalid" $value) -}}
{{- $_ := set $all $key (include "etcdpp.text" $value) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml $all -}}
{{- end -}}

{{- define "etcdpp.selector" -}}
app.kubernetes.io/name: {{ include "etcdpp.app" . | toJson }}
app.kubernetes.io/instance: {{ .Release.Name | toJson }}
{{- end -}}

{{- /* The metadata of an object. It takes a dict: root, name, and optionally labels and annotations. */ -}}
{{- define "etcdpp.metadata" -}}
{{- $root := .root -}}
{{- $own := include "etcdpp.selector" $root | fromYaml -}}
{{- $_ := set $own "app.kubernetes.io/version" $root.Chart.AppVersion -}}
{{- $_ = set $own "app.kubernetes.io/managed-by" $root.Release.Service -}}
{{- $_ = set $own "helm.sh/chart" (printf "%s-%s" $root.Chart.Name $root.Chart.Version) -}}
metadata:
  name: {{ include "etcdpp.string" .name }}
  labels:
    {{- include "etcdpp.strings" (list $root.Values.commonLabels $own .labels) | nindent 4 }}
  {{- if or $root.Values.commonAnnotations .annotations }}
  annotations:
    {{- include "etcdpp.strings" (list $root.Values.commonAnnotations .annotations) | nindent 4 }}
  {{- end }}
{{- end -}}

{{- define "etcdpp.serviceAccount" -}}
{{- $fallback := ternary (include "etcdpp.name" .) "default" (not (empty .Values.serviceAccount.create)) -}}
{{- include "etcdpp.text" (.Values.serviceAccount.name | default $fallback) -}}
{{- end -}}

{{- define "etcdpp.image" -}}
{{- with .Values.image.registry }}{{ . }}/{{ end }}{{ .Values.image.repository -}}
{{- if .Values.image.digest -}}
@{{ .Values.image.digest }}
{{- else -}}
:{{ include "etcdpp.text" .Values.image.tag | default (printf "v%s" .Chart.AppVersion) }}
{{- end -}}
{{- end -}}

{{- define "etcdpp.clientScheme" -}}
{{- ternary "https" "http" (not (empty .Values.tls.clientSecret)) -}}
{{- end -}}

{{- /* "off", "optional" (the port takes both, and members use http) or "on". */ -}}
{{- define "etcdpp.peerTls" -}}
{{- if not .Values.tls.peerSecret -}}off{{- else if .Values.tls.peerOptional -}}optional{{- else -}}on{{- end -}}
{{- end -}}

{{- define "etcdpp.peerScheme" -}}
{{- ternary "https" "http" (eq (include "etcdpp.peerTls" .) "on") -}}
{{- end -}}

{{- /* The common name of the members' certificate from cert-manager. */ -}}
{{- define "etcdpp.peerName" -}}
{{- printf "%s-peers" (include "etcdpp.name" .) -}}
{{- end -}}

{{- /* The DNS domain of the members: NAME-0.DOMAIN is the first one. */ -}}
{{- define "etcdpp.domain" -}}
{{- printf "%s-peers.%s.svc" (include "etcdpp.name" .) .Release.Namespace -}}
{{- end -}}

{{- define "etcdpp.initialCluster" -}}
{{- $name := include "etcdpp.name" . -}}
{{- $scheme := include "etcdpp.peerScheme" . -}}
{{- $domain := include "etcdpp.domain" . -}}
{{- $members := list -}}
{{- range $i := until (int .Values.replicaCount) -}}
{{- $members = append $members (printf "%s-%d=%s://%s-%d.%s:2380" $name $i $scheme $name $i $domain) -}}
{{- end -}}
{{- join "," $members -}}
{{- end -}}
