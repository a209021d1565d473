# Values of Bitnami's etcd chart that this chart does not have, and what takes their place.
# templates/_checks.tpl refuses them with this advice. values.schema.json lets them get that far.
args: use extraArgs
auth.client: use tls.clientSecret
auth.peer: use tls.peerSecret
auth.rbac: use auth.rootPasswordSecret and auth.rootPasswordKey; without them, authentication is off
auth.token: use --auth-token in extraArgs
automountServiceAccountToken: remove it; the pods get no token
command: use extraArgs
configuration: use extraArgs
containerPorts: remove it; the ports are 2379, 2380 and 2381
containerSecurityContext: use securityContext
customLivenessProbe: remove it; the probes are fixed
customReadinessProbe: remove it; the probes are fixed
customStartupProbe: remove it; the probes are fixed
defrag: remove it; the members shrink their files by themselves
diagnosticMode: remove it; the image has no shell
disasterRecovery: use archive.to or archive.claim, and restore.fromArchive
existingConfigmap: use extraArgs
extraDeploy: put these objects into a chart of your own
extraEnvVars: use extraEnv
extraEnvVarsCM: use extraEnv with valueFrom
extraEnvVarsSecret: use extraEnv with valueFrom
global.compatibility: for OpenShift, use podSecurityContext.enabled=false
global.defaultStorageClass: use persistence.storageClass
global.imagePullSecrets: use imagePullSecrets
global.imageRegistry: use image.registry
global.storageClass: use persistence.storageClass
hostAliases: remove it; the members use the names of their Service
image.debug: use logLevel
image.pullSecrets: use imagePullSecrets
initContainers: remove it; to begin with data, use restore.snapshot
initialClusterToken: use --initial-cluster-token in extraArgs
lifecycleHooks: remove it; the image has no shell
livenessProbe: remove it; the probes are fixed
maxProcs: remove it; etcd++ is not a Go program
metrics: use serviceMonitor and prometheusRule; port 2381 always has the metrics
networkPolicy.allowExternal: use networkPolicy.clients
networkPolicy.allowExternalEgress: remove it; the policy does not limit egress
networkPolicy.extraEgress: remove it; the policy does not limit egress
networkPolicy.extraIngress: use networkPolicy.clients and networkPolicy.monitoring
networkPolicy.ingressNSMatchLabels: use networkPolicy.clients
networkPolicy.ingressNSPodMatchLabels: use networkPolicy.clients
nodeAffinityPreset: use affinity
pdb: use podDisruptionBudget.enabled
persistence.annotations: remove it; the claims have none
persistence.labels: remove it; the claims have the labels of the pods' selector
persistence.selector: use persistence.storageClass
persistentVolumeClaimRetentionPolicy: remove it; the claims stay until you delete them
podAffinityPreset: use affinity
podAntiAffinityPreset: use affinity; without it, members prefer different nodes
podManagementPolicy: remove it; it is always Parallel
preUpgradeJob: remove it; replicaCount alone adds and removes members
readinessProbe: remove it; the probes are fixed
removeMemberOnContainerTermination: remove it; replicaCount alone adds and removes members
resourcesPreset: use resources
schedulerName: remove it; use affinity, nodeSelector and tolerations
service.clusterIP: use a Service of your own
service.enabled: remove it; the Service always exists
service.externalTrafficPolicy: use a Service of your own
service.extraPorts: use a Service of your own
service.headless: remove it; the members' Service is NAME-peers
service.loadBalancerIP: use a Service of your own
service.loadBalancerSourceRanges: use a Service of your own
service.nodePorts: use service.type, or a Service of your own
service.port: remove it; the clients' port is 2379
service.ports: remove it; the clients' port is 2379
service.sessionAffinity: use a Service of your own
serviceAccount.automountServiceAccountToken: remove it; the pods get no token
sidecars: remove it; the pods have one container
startFromSnapshot: use restore.snapshot.claim and restore.snapshot.file
startupProbe: remove it; the probes are fixed
terminationGracePeriodSeconds: remove it; the pods have 150 seconds
updateStrategy: remove it; members are restarted one by one
volumePermissions: use podSecurityContext.fsGroup
