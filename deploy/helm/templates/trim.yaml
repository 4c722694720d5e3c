{{- /*
Removes the members that replicaCount leaves out. It runs before an upgrade, while their pods still count for the
quorum, and again after it, in case one of them has restarted and joined in between.

Before an upgrade, the objects of the new release do not exist yet. So the job brings its own copy of the password, uses
the default service account, and starts without a certificate that cert-manager has yet to issue.
*/}}
{{- if not .Values.diagnosticMode.enabled }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade,post-upgrade,pre-rollback,post-rollback" }}
{{- $_ := set $hook "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $secrets := pick (include "etcd.secrets" . | fromYaml) "root" "client" }}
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
  template:
    metadata:
      labels: {{- include "etcd.hookLabels" (list . "trim") | nindent 8 }}
      {{- with include "etcd.merge" (list . .Values.hooks.podAnnotations) }}
      annotations: {{- . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "etcd.podSettings" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: trim
          {{- include "etcd.containerSettings" . | nindent 10 }}
          command: [etcdutl, member, trim]
          args:
            - --keep={{ include "etcd.members" . }}
            {{- /* Every pod that can exist: the cluster may serve although the members that stay are down. */}}
            - --endpoints={{ include "etcd.endpoints" (list . 5) }}
            - --if-running
            - --wait=2m
            {{- if $secrets.root }}
            - --user=root
            - --password-file=/etc/etcd/root/password
            {{- end }}
          {{- with include "etcd.clientTls" . }}
          env: {{- include "etcd.env" . | trim | nindent 12 }}
          {{- end }}
          resources: {{- toYaml .Values.hooks.resources | nindent 12 }}
          volumeMounts: {{- include "etcd.volumeMounts" $secrets | nindent 12 }}
      volumes: {{- include "etcd.volumes" $secrets | nindent 8 }}
{{- end }}
