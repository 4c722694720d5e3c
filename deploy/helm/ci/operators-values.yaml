# Objects for cert-manager and the Prometheus operator, and the values that are passed on to Kubernetes.
auth:
  rbac: {rootPassword: "it's: a {{ password"}
  client: {secureTransport: true}
  peer: {secureTransport: true}
certManager:
  issuerRef: {name: ca, kind: ClusterIssuer}
  dnsNames: [etcd.example.com]
  ipAddresses: [127.0.0.1]
metrics:
  enabled: true
  podMonitor: {enabled: true, namespace: monitoring, additionalLabels: {release: prometheus}}
  prometheusRule:
    enabled: true
    rules: [{alert: extra, expr: vector(1)}]
autoCompactionMode: revision
autoCompactionRetention: 1000000
containerPorts: {client: 12379, peer: 12380, metrics: 9090}
service: {type: LoadBalancer, ports: {client: 443}, nodePorts: {client: 31379}, loadBalancerSourceRanges: [127.0.0.0/8]}
networkPolicy:
  allowExternal: false
  extraIngress: [{from: [{namespaceSelector: {matchLabels: {team: a}}}]}]
persistence: {storageClass: "-", labels: {backup: false}, selector: {matchLabels: {disk: ssd}}}
persistentVolumeClaimRetentionPolicy: {enabled: true, whenDeleted: Delete}
image: {pullSecrets: [registry]}
commonLabels: {team: storage}
commonAnnotations: {owner: "{{ .Release.Name }}"}
podLabels: {app: etcd}
podAntiAffinityPreset: hard
nodeSelector: {disk: ssd}
tolerations: [{key: storage, operator: Exists}]
priorityClassName: high
extraEnvVars: [{name: ETCD_QUOTA_BACKEND_BYTES, value: "8589934592"}]
extraEnvVarsCM: flags
extraEnvVarsSecret: secret-flags
restore: {source: /snapshots/backup.db}
extraVolumes: [{name: snapshots, persistentVolumeClaim: {claimName: snapshots}}]
extraVolumeMounts: [{name: snapshots, mountPath: /snapshots}]
hooks: {podAnnotations: {sidecar.istio.io/inject: "false"}}
