# Five members with TLS, JWTs, backups and a restore, all from secrets that exist.
replicaCount: 5
auth:
  rbac: {existingSecret: "{{ .Release.Name }}-root", existingSecretPasswordKey: password}
  token: {privateKey: {existingSecret: jwt}}
  client: {secureTransport: true, enableAuthentication: true, existingSecret: client-tls}
  peer: {secureTransport: true, existingSecret: peer-tls, certFilename: cert.pem, certKeyFilename: key.pem}
backup:
  enabled: true
  url: s3://backups/etcd?region=eu-west-1&endpoint=http://127.0.0.1:8333
  existingSecret: s3
  encryption: {existingSecret: backup-key}
restore:
  source: s3://backups/etcd?region=eu-west-1&endpoint=http://127.0.0.1:8333
  toRevision: 3144932954500
  branch: 5d41402abc
resources: {limits: {memory: 512Mi}}
