{{- /* It is not empty if port 2380 would bypass the users or the certificates of port 2379. */ -}}
{{- define "etcdpp.hasOpenPeerPort" -}}
{{- $guardsClients := or (.Values.auth).rootPasswordSecret .Values.tls.clientSecret -}}
{{- $isGuarded := or (eq (include "etcdpp.peerTls" .) "on") (.Values.networkPolicy).enabled -}}
{{- if and $guardsClients (not $isGuarded) -}}true{{- end -}}
{{- end -}}

{{- /*
It is not empty if the chart closes that port. Its policy admits everybody to all other ports, and
policies add up. So it would open ports that another policy has closed.
*/ -}}
{{- define "etcdpp.closesPeerPort" -}}
{{- if and (include "etcdpp.hasOpenPeerPort" .) (ne (toString (.Values.networkPolicy).closePeerPort) "false") -}}
{{- if not (include "etcdpp.otherPolicies" .) -}}true{{- end -}}
{{- end -}}
{{- end -}}

{{- /* The names of the other policies that limit the incoming connections of a member. */ -}}
{{- define "etcdpp.otherPolicies" -}}
{{- $name := include "etcdpp.name" . -}}
{{- $labels := (include "etcdpp.pod" . | fromYaml).metadata.labels -}}
{{- $found := list -}}
{{- range $policy := (lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace "").items -}}
{{- $release := dig "annotations" "meta.helm.sh/release-name" "" $policy.metadata -}}
{{- $isOwn := and (eq $policy.metadata.name $name) (eq $release $.Release.Name) -}}
{{- range $i := until (int $.Values.replicaCount) -}}
{{- $added := dict "statefulset.kubernetes.io/pod-name" (printf "%s-%d" $name $i) "apps.kubernetes.io/pod-index" (toString $i) -}}
{{- $selects := include "etcdpp.selects" (dict "selector" $policy.spec.podSelector "labels" (merge $added $labels)) -}}
{{- if and $selects (has "Ingress" $policy.spec.policyTypes) (not $isOwn) -}}
{{- $found = append $found $policy.metadata.name -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- uniq $found | join ", " -}}
{{- end -}}

{{- /* It is not empty if a label selector matches. It takes a dict: selector, labels. */ -}}
{{- define "etcdpp.selects" -}}
{{- $matches := true -}}
{{- range $key, $value := (.selector).matchLabels -}}
{{- $matches = and $matches (hasKey $.labels $key) (eq (get $.labels $key) $value) -}}
{{- end -}}
{{- range (.selector).matchExpressions -}}
{{- $exists := hasKey $.labels .key -}}
{{- $isIn := and $exists (has (get $.labels .key) (get . "values" | default list)) -}}
{{- $matches = and $matches (get (dict "In" $isIn "NotIn" (not $isIn) "Exists" $exists "DoesNotExist" (not $exists)) .operator) -}}
{{- end -}}
{{- if $matches -}}true{{- end -}}
{{- end -}}
