# Values of Bitnami's charts 8 to 12 that this chart does not implement. Rendering fails with the advice, unless the
# value is empty or among "accept", which lists what this chart does anyway. values.schema.json lets these values pass.
- values: [disasterRecovery.enabled]
  accept: [false]
  advice: set backup.*; no member restores a backup over existing data
- values: [startFromSnapshot.enabled]
  accept: [false]
  advice: set restore.source
- values: [defrag.enabled]
  accept: [false]
  advice: members reuse free pages, and "etcdctl defrag" shrinks the file
- values: [volumePermissions.enabled]
  accept: [false]
  advice: the kubelet applies podSecurityContext.fsGroup; for a hostPath volume, change its owner in initContainers
- values: [removeMemberOnContainerTermination]
  accept: [false]
  advice: only a lower replicaCount removes a member
- values: [persistentVolumeClaimRetentionPolicy.whenScaled]
  accept: [Retain]
  advice: a cluster that was shrunk while it was down needs the PersistentVolumeClaims again; delete them by hand
- values: [preUpgradeJob]
  advice: set hooks.enabled and the other values of hooks
- values: [podManagementPolicy]
  accept: [Parallel]
  advice: no member is ready until a quorum has started
- values: [configuration, existingConfigmap, args, command]
  advice: set each flag as a variable in extraEnvVars
- values: [maxProcs]
  advice: set resources.limits.cpu
- values: [image.debug]
  accept: [false]
  advice: set logLevel
- values: [resourcesPreset]
  accept: [none]
  advice: set resources
- values: [customLivenessProbe, customReadinessProbe, customStartupProbe, lifecycleHooks]
  advice: others could interrupt a repair; set the times in livenessProbe, readinessProbe and startupProbe
- values: [diagnosticMode.command, diagnosticMode.args]
  accept: [[sleep], [infinity]]
  advice: the pods only sleep
- values: [auth.rbac.enabled]
  accept: [false]
  advice: set auth.rbac.create
- values: [auth.client.useAutoTLS]
  accept: [false]
  advice: no client could verify such a certificate; set auth.client.existingSecret or certManager.issuerRef
- values: [usePasswordFiles]
  accept: [true]
  advice: members always read the password from a file
- values: [pdb.minAvailable]
  accept: [51%]
  advice: the budget allows one eviction at a time
- values: [pdb.maxUnavailable]
  accept: [1]
  advice: the budget allows one eviction at a time
- values: [podAffinityPreset, nodeAffinityPreset.type]
  advice: set affinity
- values: [persistence.accessMode]
  accept: [ReadWriteOnce]
  advice: set persistence.accessModes
- values: [service.peerPort, service.ports.peer]
  accept: [2380]
  advice: only the headless service has the peer port
- values: [service.nodePorts.peer, service.nodePorts.peerPort, service.peerPortNameOverride]
  advice: only the headless service has the peer port
- values: [service.ports.metrics, service.nodePorts.metrics, service.metricsPortNameOverride]
  advice: Prometheus must scrape each pod, at containerPorts.metrics
- values: [service.clientPortNameOverride, service.externalIPs, service.extraPorts, service.loadBalancerIP,
           service.sessionAffinity, service.sessionAffinityConfig]
  accept: [None]
  advice: create a service of your own
- values: [networkPolicy.ingressNSMatchLabels, networkPolicy.ingressNSPodMatchLabels]
  advice: set networkPolicy.extraIngress
- values: [networkPolicy.allowExternalEgress, networkPolicy.extraEgress]
  accept: [true]
  advice: the policy does not restrict egress; create one of your own
- values: [metrics.useSeparateEndpoint]
  accept: [true]
  advice: metrics always have their own port
- values: [metrics.podMonitor.scheme, metrics.podMonitor.tlsConfig]
  accept: [http]
  advice: the metrics port has no TLS
- values: [metrics.podAnnotations]
  advice: set podAnnotations
- values: [automountServiceAccountToken, serviceAccount.automountServiceAccountToken]
  accept: [false]
  advice: members do not use Kubernetes' API; give a sidecar a projected token in extraVolumes
- values: [namespaceOverride]
  advice: install the release in that namespace
- values: [kubeVersion]
  advice: the output is the same for all versions of Kubernetes
- values: [extraDeploy]
  advice: put the objects into a parent chart
- values: [extraVolumeClaimTemplates, hostAliases, runtimeClassName, schedulerName, shareProcessNamespace]
  accept: [false]
  advice: patch the StatefulSet with a post-renderer
