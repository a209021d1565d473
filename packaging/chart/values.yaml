# README.md describes all values. Helm refuses any other.
#
# Values that were added after the first release must work when they are missing: `helm upgrade
# --reuse-values` does not read this file.

# The number of members: 1, 3 or 5. Change it with `helm upgrade`, and nothing else along with it.
replicaCount: 3

# The revision of the release that may restart the pods even if that costs the quorum. The refusal
# names the number. It covers one upgrade, so --reuse-values does not keep the check off.
forceRollout: 0

nameOverride: ""
fullnameOverride: ""
commonLabels: {}
commonAnnotations: {}

image:
  registry: ""
  repository: etcdpp
  tag: ""  # the version of the chart if empty
  digest: ""  # sha256:..., which wins over the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# With "existing", pods that have all lost their volumes wait instead of founding an empty cluster.
# An upgrade of a running cluster chooses that by itself.
initialClusterState: new

persistence:
  enabled: true  # without it, a member gets its data from the others after each restart
  size: 8Gi  # 2.3 times --quota-backend-bytes, plus 2 GB
  storageClass: ""  # "-" for no class
  accessModes: [ReadWriteOnce]

# Secrets with tls.crt, tls.key and ca.crt (of type kubernetes.io/tls, as cert-manager makes them).
# Clients and members have to show a certificate of that CA. Both certificates must allow server and
# client authentication, and have the names of all members: NAME-0.NAME-peers.NAMESPACE.svc and so on;
# the one for clients also NAME.NAMESPACE.svc.
tls:
  clientSecret: ""  # for port 2379
  peerSecret: ""  # for port 2380
  peerOptional: false  # the step between plain members and members with TLS
  certManager:  # makes the Secrets that are named above
    issuerRef: {}  # for example: {name: my-ca, kind: ClusterIssuer}
clusterDomain: ""  # for those certificates; cluster.local if empty

# A Secret with the password of the user root. It switches authentication on.
auth:
  rootPasswordSecret: ""
  rootPasswordKey: ""  # "password" if empty

# Every change is stored there within a second. Set either `to` or `claim`.
archive:
  to: ""  # s3://bucket/prefix?region=..., or a folder in one of extraVolumeMounts
  claim: ""  # a PersistentVolumeClaim that all pods can write to
  credentialsSecret: ""  # its keys become variables, such as AWS_ACCESS_KEY_ID
  keySecret: ""  # its entry "key", made by age-keygen (1.4: -pq=false), encrypts the archive

# What the cluster begins with if all its volumes are empty. Volumes with data are never touched.
restore:
  fromArchive: false
  to: ""  # a time or a revision; the newest state if empty
  history: ""  # if the archive has several
  snapshot:
    claim: ""  # a PersistentVolumeClaim
    file: ""  # the path of the snapshot in it

autoCompactionMode: ""  # periodic or revision
autoCompactionRetention: ""
logLevel: ""

# Further flags and variables of etcd.
extraArgs: []  # for example: [--quota-backend-bytes=4294967296]
extraEnv: []

# For files that these name.
extraVolumes: []
extraVolumeMounts: []

service:
  type: ClusterIP
  annotations: {}

networkPolicy:
  enabled: false  # only members reach port 2380
  clients: []  # the `from` of port 2379; the pods of this namespace if empty
  monitoring: []  # the `from` of port 2381; everybody if empty
  # With users or tls.clientSecret, but without TLS between members, only members reach port 2380
  # even without `enabled`. All other ports stay open. It yields to another policy for these pods.
  closePeerPort: true

# Port 2381 has no login. If this is true, its metrics name key prefixes and clients.
trustMetricsPort: false

podDisruptionBudget:
  enabled: true  # one member at a time may be drained

# For the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
prometheusRule:  # alerts for all etcd clusters that Prometheus scrapes: enable it once
  enabled: false
  labels: {}

serviceAccount:
  create: true
  name: ""
  annotations: {}

resources: {}
podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}  # if empty, members prefer different nodes
topologySpreadConstraints: []

podSecurityContext:  # enabled: false leaves it out, as OpenShift wants
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
