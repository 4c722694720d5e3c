{{- /*
"helm test": root can read through the service and from each member, and the doctor finds nothing critical. Its warnings
(status 2) are only printed, because some of them outlast their cause by ten minutes.
*/}}
{{- if dig "enabled" true .Values.hooks }}
{{- $secrets := pick (include "etcd.secrets" . | fromYaml) "root" "client" }}
{{- $endpoints := include "etcd.endpoints" (list . .Values.replicaCount) }}
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "etcd.fullname" . }}-test
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "etcd.hookLabels" (list . "test") | nindent 4 }}
  annotations: {{- include "etcd.merge" (list . $hook .Values.hooks.podAnnotations .Values.commonAnnotations) | nindent 4 }}
spec:
  {{- include "etcd.podSettings" . | nindent 2 }}
  automountServiceAccountToken: false
  restartPolicy: Never
  activeDeadlineSeconds: 600
  containers:
    - name: test
      {{- include "etcd.containerSettings" . | nindent 6 }}
      command: [sh, -ec]
      args:
        - |
          {{- if $secrets.root }}
          export ETCDCTL_USER=root ETCDCTL_PASSWORD="$(cat /etc/etcd/root/password)"
          {{- end }}
          {{- /* An election fails a read, so each has a second attempt. */}}
          read_from() { etcdctl endpoint health --dial-timeout=30s --command-timeout=30s --endpoints="$1"; }
          health() { read_from "$1" || read_from "$1"; }
          {{- if .Values.service.enabled }}
          health {{ include "etcd.serviceUrl" . }}
          {{- end }}
          health {{ $endpoints }}
          etcdutl doctor --endpoints={{ $endpoints }} || [ $? = 2 ]
      {{- with include "etcd.clientTls" . }}
      env: {{- include "etcd.env" . | trim | nindent 8 }}
      {{- end }}
      resources: {{- toYaml .Values.hooks.resources | nindent 8 }}
      volumeMounts: {{- include "etcd.volumeMounts" $secrets | nindent 8 }}
  volumes: {{- include "etcd.volumes" $secrets | nindent 4 }}
{{- end }}
