{{- if and .Values.auth.rbac.create (not .Values.auth.rbac.existingSecret) -}}
apiVersion: v1
kind: Secret
metadata: {{- include "etcd.metadata" (dict "root" .) | nindent 2 }}
data:
  etcd-root-password: {{ .Values.auth.rbac.rootPassword | default "" | b64enc | quote }}
{{- end }}
