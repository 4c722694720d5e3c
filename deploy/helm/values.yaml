# README.md explains the procedures. Where Bitnami's chart has a value for the same purpose, the name is the same.
# As there, labels, annotations, names of secrets, extra rules and the parts of the pod may contain templates.

# 1, 3 or 5. Changing it grows or shrinks the cluster, and restarts no member.
replicaCount: 3

# No image is published. Load it into each node, or push it to a registry and name that here.
image:
  registry: localhost
  repository: cairn/etcd
  # The default is the chart's appVersion.
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The peer URLs contain the name and the domain, so these three cannot change after the installation.
nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local

commonLabels: {}
commonAnnotations: {}

auth:
  rbac:
    # Creates the user root and enables authentication before any client is served. It needs one of the next two values.
    create: true
    rootPassword: ""
    existingSecret: ""
    existingSecretPasswordKey: etcd-root-password
  # Members issue JWTs if privateKey.existingSecret is set, and simple tokens otherwise.
  token:
    enabled: true
    privateKey:
      existingSecret: ""
      filename: jwt-token.pem
    signMethod: RS256
    # The lifetime of tokens. The default is 10m for JWTs, and 5m since their last use for simple tokens.
    # ttl: 10m
  client:
    # TLS on the client port. The certificate comes from existingSecret, or else from certManager.
    secureTransport: false
    # Requires a certificate from each client.
    enableAuthentication: false
    existingSecret: ""
    certFilename: tls.crt
    certKeyFilename: tls.key
    # Empty if the system's CAs have issued the certificate.
    caFilename: ca.crt
  peer:
    # Mutual TLS on the peer port. It is part of the peer URLs, so it cannot change after the installation.
    secureTransport: false
    # Self-signed certificates, which encrypt but identify nobody.
    useAutoTLS: false
    existingSecret: ""
    certFilename: tls.crt
    certKeyFilename: tls.key
    caFilename: ca.crt

# Issues the certificate of each port that has secureTransport and no existingSecret.
certManager:
  # For example {name: my-ca, kind: ClusterIssuer}. The issuer must put ca.crt into the secret.
  issuerRef: {}
  duration: 2160h
  # More names and addresses for the client port.
  dnsNames: []
  ipAddresses: []

backup:
  enabled: false
  # s3://BUCKET/PREFIX?region=NAME, with &endpoint=URL for other providers than Amazon.
  url: ""
  # A secret whose keys become variables, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. A restore uses it too.
  existingSecret: ""
  # Lets backups and restores ask the instance metadata of EC2 for the credentials of the node.
  useInstanceMetadata: false
  # The time between full backups.
  interval: 6h
  # The time between uploads of the revisions since the last full backup.
  uploadInterval: 1m
  # Full backups to keep in the bucket and on a member's volume; 0 keeps all.
  retention: 28
  localRetention: 2
  # A secret with the key that encrypts uploads. A restore uses it too.
  encryption:
    existingSecret: ""
    filename: backup.key

# Takes effect only while the volumes of all members are empty.
restore:
  # The URL of backups or of a snapshot, or a path in extraVolumeMounts.
  source: ""
  # A time such as "2027-01-02T15:04:05Z", or a revision. The default is the newest state.
  toTime: ""
  toRevision: ""
  branch: ""
  # "now" keeps the newest users and roles, and "then" restores them too. Needed if access was taken away since the point.
  users: ""
  # With backup.encryption, the source must be encrypted too, unless this is false.
  encrypted: true

# "periodic" with a duration, or "revision" with a number. A retention of 0 turns compaction off.
autoCompactionMode: periodic
autoCompactionRetention: 1h
# Keeps less history if it would otherwise fill the quota and stop the writes.
autoCompactionEarly: true

initialClusterToken: etcd-cluster-k8s
# With "existing", members that have all lost their volumes wait instead of bootstrapping an empty cluster.
# restore.source implies it.
initialClusterState: new
logLevel: info

# Every other flag of the server is a variable, such as ETCD_QUOTA_BACKEND_BYTES.
extraEnvVars: []
extraEnvVarsCM: ""
extraEnvVarsSecret: ""

# Runs the pods without the server, for etcdutl commands that need a stopped member.
diagnosticMode:
  enabled: false

# The heap is a share of the memory limit. A CPU limit slows the start down.
resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 1Gi

# Kubernetes does not allow a change of these values after the installation.
persistence:
  enabled: true
  # "-" selects volumes without a class. A parent chart's global.storageClass takes precedence.
  storageClass: ""
  size: 8Gi
  accessModes: [ReadWriteOnce]
  selector: {}
  labels: {}
  annotations: {}

# Whether an uninstallation deletes the PersistentVolumeClaims. Shrinking never does.
persistentVolumeClaimRetentionPolicy:
  enabled: false
  whenDeleted: Retain

containerPorts:
  client: 2379
  peer: 2380
  metrics: 2381

# The service for clients.
service:
  enabled: true
  type: ClusterIP
  port: 2379
  clusterIP: ""
  nodePorts:
    client: ""
  loadBalancerClass: ""
  loadBalancerSourceRanges: []
  externalTrafficPolicy: Cluster
  annotations: {}
  headless:
    annotations: {}

# Opens the peer port to members only.
networkPolicy:
  enabled: true
  # If false, a client needs the label FULLNAME-client: "true", or must match extraIngress.
  allowExternal: true
  extraIngress: []

# Lets a drain evict one member at a time.
pdb:
  create: true
  # AlwaysAllow also lets a drain evict pods that are not ready while others are down, as during an election.
  unhealthyPodEvictionPolicy: IfHealthyBudget

metrics:
  # Annotates the pods for Prometheus.
  enabled: false
  # The label "job" that the pod monitor sets and the rules select. The default is NAMESPACE/FULLNAME.
  job: ""
  podMonitor:
    enabled: false
    namespace: ""
    interval: 30s
    scrapeTimeout: 10s
    additionalLabels: {}
    relabelings: []
  prometheusRule:
    enabled: false
    namespace: ""
    additionalLabels: {}
    # Rules in addition to Cairn's.
    rules: []

updateStrategy:
  type: RollingUpdate
# A rolling update waits this long after a member is ready. Meanwhile its JVM warms up, and DNS caches forget its former
# address, so that clients have returned before the next member stops.
minReadySeconds: 30
# A member serves for 5 s more while the service drops it, and then stops within 30 s.
terminationGracePeriodSeconds: 60

# All probes use the metrics port, which answers also while a member joins, is repaired or waits for a quorum.
# The startup probe must cover an import of etcd's data, which takes about a minute for each gigabyte.
startupProbe:
  enabled: true
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 300
livenessProbe:
  enabled: true
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 8
readinessProbe:
  enabled: true
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 3

# These meet the pod security standard "restricted". User 1001 owns the volumes of Bitnami's chart too.
podSecurityContext:
  enabled: true
  runAsNonRoot: true
  runAsUser: 1001
  runAsGroup: 1001
  fsGroup: 1001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
containerSecurityContext:
  enabled: true
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# Members need no permissions in Kubernetes. The annotations can give them a role for the bucket.
serviceAccount:
  create: true
  name: ""
  labels: {}
  annotations: {}

# "soft" prefers a node for each member, "hard" requires one, and "" does neither. A value for affinity replaces it.
podAntiAffinityPreset: soft
affinity: {}
# A constraint without a labelSelector applies to the members.
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}

extraVolumes: []
extraVolumeMounts: []
initContainers: []
sidecars: []

# The pods of the jobs that declare the intended members, and of "helm test". They share nodeSelector, tolerations and
# the security contexts with the members.
hooks:
  # False leaves out the job that runs before an upgrade, and the test. Do not lower replicaCount then. The job that
  # runs beside the pods stays, because new members need it.
  enabled: true
  # Lets that job delete outdated pods while no pod is ready. It gets a role for the pods of the members.
  restartStuckPods: true
  podLabels: {}
  podAnnotations: {}
  resources:
    requests:
      cpu: 100m
      memory: 128Mi
    limits:
      memory: 256Mi
