{{- if .Values.serviceAccount.create -}}
{{- $metadata := merge (dict "root" .) (pick .Values.serviceAccount "name" "labels" "annotations") -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "etcd.metadata" $metadata | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
