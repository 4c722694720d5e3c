# life.bash adds the size, root's password, the bucket's URL and the point to restore.
auth:
  client:
    secureTransport: true
    enableAuthentication: true
    existingSecret: life-client
  peer:
    secureTransport: true
    existingSecret: life-peer

# The intervals are short, so that a life has several full backups and compactions, and a step waits little.
backup:
  enabled: true
  existingSecret: life-bucket
  interval: 5m
  uploadInterval: 5s
autoCompactionRetention: 10m

# No step is a rolling update, so this delay would only prolong each wait of Helm.
minReadySeconds: 0

# Five members and a hook must fit a node with two cores.
resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 512Mi
