{{- /* Refuses values that the schema cannot judge, with advice. */ -}}
{{- define "etcdpp.checkValues" -}}
{{- $advice := list -}}
{{- range $path, $instead := .Files.Get "bitnami.yaml" | fromYaml -}}
{{- $keys := splitList "." $path -}}
{{- $parent := ternary $.Values (get $.Values (first $keys) | default dict) (eq (len $keys) 1) -}}
{{- /* The global values of a parent chart may be meant for its other charts. */ -}}
{{- if and (hasKey $parent (last $keys)) (or $.Chart.IsRoot (ne (first $keys) "global")) -}}
{{- $advice = append $advice (printf "%s: %s" $path $instead) -}}
{{- end -}}
{{- end -}}
{{- if regexMatch "(^|/)bitnami(legacy|secure)?/etcd$" (toString .Values.image.repository) -}}
{{- $advice = append $advice "image.repository: name the image of etcd++" -}}
{{- end -}}
{{- if contains "-debian-" (toString .Values.image.tag) -}}
{{- $advice = append $advice "image.tag: remove it, or name a version of etcd++" -}}
{{- end -}}
{{- with $advice -}}
{{- fail (printf "these are values of Bitnami's chart:\n  %s" (join "\n  " .)) -}}
{{- end -}}

{{- if and (kindIs "float64" .Values.image.tag) (ne (floor .Values.image.tag) .Values.image.tag) -}}
{{- fail "put image.tag in quotes: YAML reads 1.10 as the number 1.1" -}}
{{- end -}}
{{- $command := include "etcdpp.command" . | fromYamlArray | join "\n" -}}
{{- range .Values.extraEnv -}}
{{- $flag := trimPrefix "ETCD_" (toString .name) | lower | replace "_" "-" -}}
{{- if and (hasPrefix "ETCD_" (toString .name)) (regexMatch (printf "(?m)^--?%s(=|$)" (regexQuoteMeta $flag)) $command) -}}
{{- fail (printf "remove %s from extraEnv: the pods have the flag --%s, and etcd refuses to get both" .name $flag) -}}
{{- end -}}
{{- end -}}

{{- $archive := .Values.archive | default dict -}}
{{- $restore := .Values.restore | default dict -}}
{{- $snapshot := $restore.snapshot | default dict -}}
{{- if and $archive.to $archive.claim -}}
{{- fail "set only one of archive.to and archive.claim" -}}
{{- end -}}
{{- if and $archive.to (not (hasPrefix "s3://" $archive.to)) -}}
{{- $isMounted := false -}}
{{- range .Values.extraVolumeMounts -}}
{{- $isMounted = or $isMounted (hasPrefix (printf "%s/" (clean .mountPath)) (printf "%s/" (clean $archive.to))) -}}
{{- end -}}
{{- if not $isMounted -}}
{{- fail "archive.to must begin with s3://, or be a folder in one of extraVolumeMounts; for a volume claim, use archive.claim" -}}
{{- end -}}
{{- end -}}
{{- if and (or $restore.fromArchive $archive.keySecret $archive.credentialsSecret) (not (or $archive.to $archive.claim)) -}}
{{- fail "restore.fromArchive, archive.keySecret and archive.credentialsSecret need archive.to or archive.claim" -}}
{{- end -}}
{{- if and (or $restore.to $restore.history) (not $restore.fromArchive) -}}
{{- fail "restore.to and restore.history need restore.fromArchive=true" -}}
{{- end -}}
{{- if ne (empty $snapshot.claim) (empty $snapshot.file) -}}
{{- fail "set both restore.snapshot.claim and restore.snapshot.file" -}}
{{- end -}}
{{- if and $snapshot.file $restore.fromArchive -}}
{{- fail "set only one of restore.snapshot and restore.fromArchive" -}}
{{- end -}}
{{- if and (.Values.auth).rootPasswordKey (not .Values.auth.rootPasswordSecret) -}}
{{- fail "auth.rootPasswordKey needs auth.rootPasswordSecret" -}}
{{- end -}}
{{- if and (.Values.tls.certManager).issuerRef (not (or .Values.tls.clientSecret .Values.tls.peerSecret)) -}}
{{- fail "tls.certManager.issuerRef needs the name of a Secret to make: tls.clientSecret, tls.peerSecret or both" -}}
{{- end -}}
{{- end -}}

{{- /*
Refuses upgrades that would break the running cluster. It takes a dict: root, and the annotations of
the new StatefulSet. `helm template` sees no cluster, and so refuses nothing.
*/ -}}
{{- define "etcdpp.checkChange" -}}
{{- $root := .root -}}
{{- $name := include "etcdpp.name" $root -}}
{{- $namespace := $root.Release.Namespace -}}
{{- $live := lookup "apps/v1" "StatefulSet" $namespace $name -}}
{{- if and $root.Release.IsUpgrade (not $live) -}}
{{- include "etcdpp.checkName" $root -}}
{{- end -}}
{{- if $live -}}
{{- $status := $live.status | default dict -}}
{{- $isRolledOut := and (eq (int $status.observedGeneration) (int $live.metadata.generation)) (eq (int $status.updatedReplicas) (int $status.replicas)) -}}
{{- $before := int $live.spec.replicas -}}
{{- $after := int $root.Values.replicaCount -}}
{{- $restore := $root.Values.restore | default dict -}}
{{- if and $status.readyReplicas (or $restore.to $restore.history ($restore.snapshot).file) -}}
{{- fail "the cluster runs, so nothing would be restored until all volumes are lost, and then an old state would come back: upgrade with `--set restore.to=,restore.history=,restore.snapshot.claim=,restore.snapshot.file=`, or see \"Restore a release\" in docs/start/kubernetes.md" -}}
{{- end -}}
{{- $last := include "etcdpp.lastCount" $root | int -}}
{{- if and (eq $before 0) (gt $after 0) (lt $after $last) $root.Values.persistence.enabled -}}
{{- fail (printf "the cluster had %d members before replicaCount=0: return to that number, and then lower it" $last) -}}
{{- end -}}
{{- $checksum := dig "annotations" "etcdpp/pod-checksum" "" $live.metadata -}}
{{- $changesPods := ne $checksum (get .annotations "etcdpp/pod-checksum") -}}
{{- if and (lt $after $before) (gt $after 0) -}}
{{- if or (not $isRolledOut) $changesPods -}}
{{- fail (printf "lower replicaCount in an upgrade of its own: first upgrade with replicaCount=%d, and wait for `kubectl rollout status statefulset/%s`" $before $name) -}}
{{- end -}}
{{- range $i := until $after -}}
{{- if not (include "etcdpp.isReady" (dict "root" $root "number" $i)) -}}
{{- fail (printf "lower replicaCount only when the pods that stay are ready; %s-%d is not" $name $i) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* Each member must be able to reach the others before and after its restart. */ -}}
{{- $command := join " " (first $live.spec.template.spec.containers).command -}}
{{- $was := ternary "on" (ternary "optional" "off" (contains ",https://0.0.0.0:2380" $command)) (contains "--initial-advertise-peer-urls=https" $command) -}}
{{- $will := include "etcdpp.peerTls" $root -}}
{{- $hasData := include "etcdpp.hasRun" $root -}}
{{- if eq $before 0 -}}
{{- $hasData = and $root.Values.persistence.enabled (gt (int $live.metadata.generation) 1) -}}
{{- end -}}
{{- if and $hasData (has "on" (list $was $will)) (not (has "off" (list $was $will))) -}}
{{- include "etcdpp.checkPeerTrust" (dict "root" $root "pod" $live.spec.template.spec) -}}
{{- end -}}
{{- if and (ne $was $will) $hasData -}}
{{- if or (eq $before 0) (eq $after 0) -}}
{{- fail "TLS between members can be switched only while they run: change replicaCount in an upgrade of its own" -}}
{{- end -}}
{{- if and (ne $was "optional") (ne $will "optional") -}}
{{- fail "switching TLS between members on or off takes two upgrades: first one with tls.peerSecret set and tls.peerOptional=true, and after its roll-out the one that you want, with tls.peerOptional=false" -}}
{{- end -}}
{{- if and (eq $was "optional") (not (and $isRolledOut (eq (int $status.readyReplicas) $before))) -}}
{{- fail (printf "the upgrade with tls.peerOptional=true has not finished: wait for `kubectl rollout status statefulset/%s`, or undo it with `helm rollback`" $name) -}}
{{- end -}}
{{- if not $root.Values.persistence.enabled -}}
{{- fail "without persistence, TLS between members cannot be switched; uninstall the release, and install it again" -}}
{{- end -}}
{{- end -}}
{{- if and $changesPods $after (ne (int $root.Values.forceRollout) $root.Release.Revision) -}}
{{- include "etcdpp.checkRollout" (dict "root" $root "count" $before) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /*
Before Kubernetes 1.37, the controller replaces the pods from the last to the first, and waits for
each. It looks neither at the earlier pods nor at the PodDisruptionBudget. So the worst moment is the
restart of the last ready pod. Later controllers first replace all pods that are not ready, at once.
It takes a dict: root, and the count of the live pods.
*/ -}}
{{- define "etcdpp.checkRollout" -}}
{{- $name := include "etcdpp.name" .root -}}
{{- $down := list -}}
{{- $downMeanwhile := list -}}
{{- range $i := until .count -}}
{{- if include "etcdpp.isReady" (dict "root" $.root "number" $i) -}}
{{- $downMeanwhile = $down -}}
{{- else -}}
{{- $down = append $down (printf "%s-%d" $name $i) -}}
{{- end -}}
{{- end -}}
{{- if and $down (eq (len $down) .count) (not .root.Values.persistence.enabled) -}}
{{- $problem := "no pod is ready, and without persistence the roll-out would delete the remaining copies of the data." -}}
{{- $advice := "Recover the cluster first (see \"Lost volumes\" in docs/start/kubernetes.md), or accept the loss with --set forceRollout" -}}
{{- fail (printf "%s %s=%d" $problem $advice .root.Release.Revision) -}}
{{- end -}}
{{- $running := sub .count (add1 (len $downMeanwhile)) -}}
{{- if and $downMeanwhile (le $running (div .count 2)) -}}
{{- $problem := "the roll-out would cost the quorum, because these pods are not ready:" -}}
{{- $pods := join ", " $downMeanwhile -}}
{{- $advice := "Upgrade when they are ready, or accept the outage with --set forceRollout" -}}
{{- fail (printf "%s %s. %s=%d" $problem $pods $advice .root.Release.Revision) -}}
{{- end -}}
{{- end -}}

{{- /* It is empty unless the pod is ready and not stopping. It takes a dict: root, number. */ -}}
{{- define "etcdpp.isReady" -}}
{{- $name := printf "%s-%d" (include "etcdpp.name" .root) .number -}}
{{- $pod := lookup "v1" "Pod" .root.Release.Namespace $name -}}
{{- if not (dig "metadata" "deletionTimestamp" "" $pod) -}}
{{- range dig "status" "conditions" list $pod -}}
{{- if and (eq .type "Ready") (eq .status "True") }}true{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* A restarted member must accept the certificates of the others. It takes a dict: root, and the live pod. */ -}}
{{- define "etcdpp.checkPeerTrust" -}}
{{- $root := .root -}}
{{- $new := include "etcdpp.text" $root.Values.tls.peerSecret -}}
{{- $old := $new -}}
{{- range .pod.volumes -}}
{{- if eq .name "peer-tls" }}{{ $old = .secret.secretName }}{{ end -}}
{{- end -}}
{{- $hasOtherCa := false -}}
{{- if ne $old $new -}}
{{- $hasOtherCa = ne (dig "data" "ca.crt" "old" (lookup "v1" "Secret" $root.Release.Namespace $old)) (dig "data" "ca.crt" "new" (lookup "v1" "Secret" $root.Release.Namespace $new)) -}}
{{- end -}}
{{- $variable := "ETCD_PEER_CERT_ALLOWED_CN" -}}
{{- $needsOtherName := and ($root.Values.tls.certManager).issuerRef (contains $variable (include "etcdpp.env" $root)) (not (contains $variable (toJson .pod))) -}}
{{- if or $hasOtherCa $needsOtherName -}}
{{- fail "the members would refuse each other's certificates: change to another CA or to cert-manager in three upgrades, first with only tls.peerOptional=true, then with the change, and then with tls.peerOptional=false" -}}
{{- end -}}
{{- end -}}

{{- /* A StatefulSet of another name would begin with empty volumes. */ -}}
{{- define "etcdpp.checkName" -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
{{- $labels := .metadata.labels | default dict -}}
{{- if and (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (regexMatch (printf "^%s-[0-9]" $.Chart.Name) (get $labels "helm.sh/chart")) -}}
{{- fail (printf "nameOverride and fullnameOverride cannot be changed: the data belongs to the StatefulSet %s" .metadata.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* It is not empty if this upgrade or an earlier one has seen a ready member. */ -}}
{{- define "etcdpp.hasRun" -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "etcdpp.name" .) -}}
{{- if or (dig "status" "readyReplicas" 0 $live) (dig "metadata" "annotations" "etcdpp/has-run" "" $live) -}}true{{- end -}}
{{- end -}}

{{- /* The last replicaCount other than 0, or nothing. */ -}}
{{- define "etcdpp.lastCount" -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "etcdpp.name" .) -}}
{{- dig "metadata" "annotations" "etcdpp/last-count" (dig "spec" "replicas" "" $live) $live -}}
{{- end -}}
