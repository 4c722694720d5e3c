# Stopped members with self-signed peer certificates.
diagnosticMode: {enabled: true}
auth:
  rbac: {rootPassword: secret}
  peer: {secureTransport: true, useAutoTLS: true}
