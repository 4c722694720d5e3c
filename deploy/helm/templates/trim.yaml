{{- /*
The hook that declares the intended members before an upgrade or a rollback. It removes the others while their pods
still count for the quorum.

The objects of the new release do not exist yet. So the job brings its own copy of the password, uses the default
service account, and starts without a certificate that cert-manager has yet to issue.
*/}}
{{- if and (dig "enabled" true .Values.hooks) (not .Values.diagnosticMode.enabled) }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade,pre-rollback" }}
{{- $_ := set $hook "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $secrets := pick (include "etcd.secrets" . | fromYaml) "root" "client" "peer" }}
{{- range $secrets }}{{ $_ = set . "optional" true }}{{ end }}
{{- if and $secrets.root (not .Values.auth.rbac.existingSecret) }}
{{- $_ = set $secrets.root "secretName" (printf "%s-trim" (include "etcd.fullname" .)) }}
{{- $first := merge (dict "helm.sh/hook-weight" "-1") $hook }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "etcd.metadata" (dict "root" . "suffix" "-trim" "annotations" $first) | nindent 2 }}
data:
  etcd-root-password: {{ .Values.auth.rbac.rootPassword | default "" | b64enc | quote }}
{{- end }}
{{- $_ = set $hook "helm.sh/hook-output-log-policy" "hook-failed" }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "etcd.metadata" (dict "root" . "suffix" "-trim" "annotations" $hook) | nindent 2 }}
spec:
  # Both attempts end within Helm's default timeout, so that Helm reports why they failed.
  backoffLimit: 1
  activeDeadlineSeconds: 600
  ttlSecondsAfterFinished: 86400
  {{- $pod := dict "root" . "secrets" $secrets "flags" (list "--if-running" "--wait=2m") "restarts" false }}
  template: {{- include "etcd.trimPod" $pod | nindent 4 }}
{{- end }}
