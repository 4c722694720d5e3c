apiVersion: v1
kind: ConfigMap
metadata: {{- include "etcd.metadata" (dict "root" . "suffix" "-members") | nindent 2 }}
data:
  ETCD_INITIAL_CLUSTER: {{ include "etcd.members" . | quote }}
  ETCD_INITIAL_CLUSTER_STATE: {{ .Values.initialClusterState | default "new" }}
