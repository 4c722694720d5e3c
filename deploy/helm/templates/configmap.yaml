apiVersion: v1
kind: ConfigMap
metadata: {{- include "etcd.metadata" (dict "root" . "suffix" "-members") | nindent 2 }}
data:
  ETCD_INITIAL_CLUSTER: {{ include "etcd.members" . | quote }}
  {{- /* Members that expect a restore must never bootstrap an empty cluster in its place. */}}
  ETCD_INITIAL_CLUSTER_STATE: {{ if .Values.restore.source }}existing{{ else }}{{ .Values.initialClusterState | default "new" }}{{ end }}
