{{- /*
The template of the pods. It must not depend on replicaCount: the StatefulSet would restart a member
while it stops others. Flags that do are in flags.yaml.
*/ -}}
{{- define "etcdpp.pod" -}}
metadata:
  labels:
    {{- include "etcdpp.strings" (list .Values.commonLabels .Values.podLabels (include "etcdpp.selector" . | fromYaml)) | nindent 4 }}
  {{- with .Values.podAnnotations }}
  annotations:
    {{- include "etcdpp.strings" (list .) | nindent 4 }}
  {{- end }}
spec:
  serviceAccountName: {{ include "etcdpp.serviceAccount" . | toJson }}
  automountServiceAccountToken: false
  enableServiceLinks: false  # their variables look like etcd's: ETCD_...
  terminationGracePeriodSeconds: 150  # the last pods may wait for a lower replicaCount to arrive
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ include "etcdpp.string" . }}
  {{- end }}
  securityContext:
    {{- include "etcdpp.unlessDisabled" .Values.podSecurityContext | nindent 4 }}
  containers:
    - name: etcd
      image: {{ include "etcdpp.image" . | toJson }}
      imagePullPolicy: {{ include "etcdpp.string" .Values.image.pullPolicy }}
      securityContext:
        {{- include "etcdpp.unlessDisabled" .Values.securityContext | nindent 8 }}
      command:
        {{- include "etcdpp.command" . | nindent 8 }}
      env:
        {{- include "etcdpp.env" . | nindent 8 }}
      {{- with (.Values.archive).credentialsSecret }}
      envFrom:
        - secretRef: { name: {{ toJson . }} }
      {{- end }}
      ports:
        - { name: client, containerPort: 2379 }
        - { name: peer, containerPort: 2380 }
        - { name: metrics, containerPort: 2381 }
      # Not /readyz: a member may wait long for a quorum, a repair or a restore.
      startupProbe:
        httpGet: { path: /livez, port: metrics }
        periodSeconds: 5
        failureThreshold: 120
      livenessProbe:
        httpGet: { path: /livez, port: metrics }
        periodSeconds: 10
        timeoutSeconds: 15
        failureThreshold: 8
      readinessProbe:
        httpGet: { path: /readyz, port: metrics }
        periodSeconds: 5
        timeoutSeconds: 15
      {{- with .Values.resources }}
      resources:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $volumes := include "etcdpp.volumes" . | fromYamlArray }}
      volumeMounts:
        - { name: data, mountPath: /var/lib/etcd }
        {{- range $volumes }}
        - { name: {{ .volume.name }}, mountPath: {{ .path }}, readOnly: {{ not .isWritten }} }
        {{- end }}
        {{- with .Values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    {{- if not .Values.persistence.enabled }}
    - { name: data, emptyDir: {} }
    {{- end }}
    {{- range $volumes }}
    - {{ toJson .volume }}
    {{- end }}
    {{- with .Values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  affinity:
    {{- if .Values.affinity }}
    {{- toYaml .Values.affinity | nindent 4 }}
    {{- else }}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels:
                {{- include "etcdpp.selector" . | nindent 16 }}
    {{- end }}
  {{- with .Values.nodeSelector }}
  nodeSelector:
    {{- include "etcdpp.strings" (list .) | nindent 4 }}
  {{- end }}
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - {{ ternary . (dict "name" (include "etcdpp.text" .)) (kindIs "map" .) | toJson }}
    {{- end }}
  {{- end }}
  {{- range $field := list "tolerations" "topologySpreadConstraints" }}
  {{- with index $.Values $field }}
  {{ $field }}:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
{{- end -}}

{{- /* A security context may have the key "enabled", as in Bitnami's charts. */ -}}
{{- define "etcdpp.unlessDisabled" -}}
{{- $context := . | default dict -}}
{{- ternary (omit $context "enabled") dict (dig "enabled" true $context | empty | not) | toYaml -}}
{{- end -}}

{{- define "etcdpp.command" -}}
{{- $clientScheme := include "etcdpp.clientScheme" . }}
{{- $peerScheme := include "etcdpp.peerScheme" . }}
{{- $host := printf "$(POD_NAME).%s" (include "etcdpp.domain" .) -}}
- etcd
- --name=$(POD_NAME)
- --data-dir=/var/lib/etcd/data
- --listen-client-urls={{ $clientScheme }}://0.0.0.0:2379
- --advertise-client-urls={{ $clientScheme }}://{{ $host }}:2379
- --listen-peer-urls={{ $peerScheme }}://0.0.0.0:2380{{ if eq (include "etcdpp.peerTls" .) "optional" }},https://0.0.0.0:2380{{ end }}
- --initial-advertise-peer-urls={{ $peerScheme }}://{{ $host }}:2380
- --initial-cluster-token={{ .Release.Namespace }}-{{ include "etcdpp.name" . }}
- --listen-metrics-urls=http://0.0.0.0:2381
{{- if .Values.tls.clientSecret }}
- --client-cert-auth
- --cert-file=/tls/client/tls.crt
- --key-file=/tls/client/tls.key
- --trusted-ca-file=/tls/client/ca.crt
{{- end }}
{{- if .Values.tls.peerSecret }}
- --peer-client-cert-auth
- --peer-cert-file=/tls/peer/tls.crt
- --peer-key-file=/tls/peer/tls.key
- --peer-trusted-ca-file=/tls/peer/ca.crt
{{- end }}
{{- if (.Values.auth).rootPasswordSecret }}
- --root-password-file=/run/etcdpp/root/{{ .Values.auth.rootPasswordKey | default "password" }}
{{- end }}
{{- if (.Values.archive).keySecret }}
- --archive-key-file=/run/etcdpp/archive-key/key
{{- end }}
{{- $flags := dict "auto-compaction-mode" .Values.autoCompactionMode "auto-compaction-retention" .Values.autoCompactionRetention "log-level" .Values.logLevel }}
{{- if or (.Values.archive).to (.Values.archive).claim }}
- --require-empty-archive
{{- $_ := set $flags "archive-to" (.Values.archive.to | default "/run/etcdpp/archive-folder") }}
{{- end }}
{{- with ((.Values.restore).snapshot).file }}
{{- $_ := set $flags "restore-from" (printf "/run/etcdpp/snapshot/%s" .) }}
{{- end }}
{{- /* Kubernetes would expand $(NAME), and reads $$ as $. */}}
{{- range $flag, $value := $flags }}
{{- with include "etcdpp.text" $value }}
- {{ printf "--%s=%s" $flag . | replace "$" "$$" | toJson }}
{{- end }}
{{- end }}
{{- range .Values.extraArgs }}
- {{ include "etcdpp.string" . }}
{{- end }}
{{- end -}}

{{- /*
The chart's defaults are variables, so that an older image ignores them. Unless its tag gives it away,
it then starts with its data, but founds no cluster: only the flags folder can say "new". A default
is left out if the user sets it, since etcd refuses a setting that is both a flag and a variable.
*/ -}}
{{- define "etcdpp.env" -}}
{{- $name := include "etcdpp.name" . }}
{{- $domain := include "etcdpp.domain" . }}
{{- $defaults := dict "flags-dir" "/run/etcdpp/flags" "initial-cluster-state" "existing" "shrink-on-stop" "true" "remove-absent-after" "10m" }}
{{- $_ := set $defaults "join" (printf "%s://%s-0.%s:2380" (include "etcdpp.peerScheme" .) $name $domain) }}
{{- if .Values.trustMetricsPort }}
{{- $_ = set $defaults "trust-metrics-urls" "true" }}
{{- end }}
{{- /* The same issuer may sign the certificates of applications. etcd takes only one kind of allowed names. */}}
{{- $namesPeers := regexMatch "(?i)peer.cert.allowed.hostname" (toJson (list .Values.extraArgs .Values.extraEnv)) }}
{{- if and .Values.tls.peerSecret (.Values.tls.certManager).issuerRef (not $namesPeers) }}
{{- $_ = set $defaults "peer-cert-allowed-cn" (include "etcdpp.peerName" .) }}
{{- end }}
{{- $variables := dict }}
{{- range $flag, $value := $defaults }}
{{- if not (regexMatch (printf "(?m)^--?%s(=|$)" $flag) (join "\n" $.Values.extraArgs)) }}
{{- $_ := set $variables (printf "ETCD_%s" ($flag | upper | replace "-" "_")) (dict "value" $value) }}
{{- end }}
{{- end }}
{{- if .Values.tls.clientSecret }}
{{- $_ := set $variables "ETCDCTL_ENDPOINTS" (dict "value" (printf "https://$(POD_NAME).%s:2379" $domain)) }}
{{- range $variable, $file := dict "ETCDCTL_CACERT" "ca.crt" "ETCDCTL_CERT" "tls.crt" "ETCDCTL_KEY" "tls.key" }}
{{- $_ := set $variables $variable (dict "value" (printf "/tls/client/%s" $file)) }}
{{- end }}
{{- end }}
{{- with (.Values.auth).rootPasswordSecret }}
{{- $_ := set $variables "ETCDCTL_USER" (dict "value" "root") }}
{{- $key := dict "name" . "key" ($.Values.auth.rootPasswordKey | default "password") }}
{{- $_ = set $variables "ETCDCTL_PASSWORD" (dict "valueFrom" (dict "secretKeyRef" $key)) }}
{{- end }}
{{- range .Values.extraEnv }}
{{- $_ := unset $variables (toString .name) }}
{{- end -}}
- { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
{{- range $variable, $source := $variables }}
- {{ set $source "name" $variable | toJson }}
{{- end }}
{{- range .Values.extraEnv }}
- {{ ternary (set (deepCopy .) "value" (include "etcdpp.text" .value)) . (hasKey . "value") | toJson }}
{{- end }}
{{- end -}}

{{- /* A list of the volumes that the chart adds to the data, each with its path. */ -}}
{{- define "etcdpp.volumes" -}}
- path: /run/etcdpp/flags
  volume: { name: etcdpp-flags, secret: { secretName: {{ printf "%s-flags" (include "etcdpp.name" .) | toJson }} } }
{{- with .Values.tls.clientSecret }}
- path: /tls/client
  volume: { name: client-tls, secret: { secretName: {{ include "etcdpp.string" . }} } }
{{- end }}
{{- with .Values.tls.peerSecret }}
- path: /tls/peer
  volume: { name: peer-tls, secret: { secretName: {{ include "etcdpp.string" . }} } }
{{- end }}
{{- with (.Values.auth).rootPasswordSecret }}
- path: /run/etcdpp/root
  volume: { name: etcdpp-root, secret: { secretName: {{ toJson . }} } }
{{- end }}
{{- with (.Values.archive).keySecret }}
- path: /run/etcdpp/archive-key
  volume: { name: etcdpp-archive-key, secret: { secretName: {{ toJson . }} } }
{{- end }}
{{- with (.Values.archive).claim }}
- path: /run/etcdpp/archive-folder
  isWritten: true
  volume: { name: etcdpp-archive, persistentVolumeClaim: { claimName: {{ toJson . }} } }
{{- end }}
{{- /* Only the mount is read-only: Kubernetes would not apply fsGroup to a read-only volume. */}}
{{- with ((.Values.restore).snapshot).claim }}
- path: /run/etcdpp/snapshot
  volume: { name: etcdpp-snapshot, persistentVolumeClaim: { claimName: {{ toJson . }} } }
{{- end }}
{{- end -}}
