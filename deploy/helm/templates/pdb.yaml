{{- if .Values.pdb.create -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "etcd.metadata" (dict "root" .) | nindent 2 }}
spec:
  # Five members would survive two evictions, but then no failure during a drain.
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: {{ .Values.pdb.unhealthyPodEvictionPolicy | default "IfHealthyBudget" }}
  selector:
    matchLabels: {{- include "etcd.selector" . | nindent 6 }}
{{- end }}
