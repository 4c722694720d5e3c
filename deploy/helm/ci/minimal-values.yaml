# One member without anything that can be turned off.
replicaCount: 1
auth: {rbac: {create: false}}
persistence: {enabled: false}
service: {enabled: false}
networkPolicy: {enabled: false}
pdb: {create: false}
serviceAccount: {create: false}
podAntiAffinityPreset: ""
topologySpreadConstraints: []
startupProbe: {enabled: false}
livenessProbe: {enabled: false}
readinessProbe: {enabled: false}
autoCompactionRetention: 0
