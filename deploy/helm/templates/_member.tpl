{{/*
The settings of a member. Nothing here depends on replicaCount, so that growing and shrinking restart no pod. The list
of members is in the config map, which the kubelet reads at each start of a container.
*/}}
{{- define "etcd.settings" -}}
{{- $auth := .Values.auth }}
{{- $ports := .Values.containerPorts }}
{{- $secrets := include "etcd.secrets" . | fromYaml }}
{{- $clientUrl := include "etcd.url" (list . "client" "$(POD_NAME)") -}}
ETCD_NAME: $(POD_NAME)
ETCD_DATA_DIR: /var/lib/etcd/data
ETCD_AUTO_JOIN: true
ETCD_INITIAL_CLUSTER_TOKEN: {{ quote .Values.initialClusterToken }}
ETCD_INITIAL_ADVERTISE_PEER_URLS: {{ include "etcd.url" (list . "peer" "$(POD_NAME)") }}
ETCD_ADVERTISE_CLIENT_URLS: {{ $clientUrl }}
ETCD_LISTEN_PEER_URLS: {{ include "etcd.scheme" $auth.peer }}://0.0.0.0:{{ $ports.peer }}
ETCD_LISTEN_CLIENT_URLS: {{ include "etcd.scheme" $auth.client }}://0.0.0.0:{{ $ports.client }}
ETCD_LISTEN_METRICS_URLS: http://0.0.0.0:{{ $ports.metrics }}
ETCD_LOG_LEVEL: {{ .Values.logLevel }}
ETCD_AUTO_COMPACTION_MODE: {{ .Values.autoCompactionMode | default "periodic" }}
ETCD_AUTO_COMPACTION_RETENTION: {{ include "etcd.text" .Values.autoCompactionRetention | default "0" | quote }}
ETCD_AUTO_COMPACTION_EARLY: {{ and (dig "autoCompactionEarly" true .Values.AsMap) (not (has (include "etcd.text" .Values.autoCompactionRetention) (list "" "0"))) }}

{{- if $secrets.root }}
ETCD_INITIAL_ROOT_PASSWORD_FILE: /etc/etcd/root/password
{{- end }}
{{- if $secrets.token }}
{{- $key := printf "priv-key=/etc/etcd/token/%s" $auth.token.privateKey.filename }}
ETCD_AUTH_TOKEN: jwt,{{ $key }},sign-method={{ $auth.token.signMethod }},ttl={{ $auth.token.ttl | default "10m" }}
{{- else if $auth.token.ttl }}
ETCD_AUTH_TOKEN_TTL: {{ include "etcd.seconds" $auth.token.ttl }}
{{- end }}

{{- if $secrets.client }}
ETCD_CERT_FILE: /etc/etcd/client/{{ $auth.client.certFilename }}
ETCD_KEY_FILE: /etc/etcd/client/{{ $auth.client.certKeyFilename }}
{{- if $auth.client.enableAuthentication }}
ETCD_CLIENT_CERT_AUTH: true
ETCD_TRUSTED_CA_FILE: /etc/etcd/client/{{ $auth.client.caFilename }}
{{- end }}
{{- end }}

{{- /* For "kubectl exec", where the default of etcdctl and etcdutl does not fit. */}}
{{- if or $secrets.client (ne (int $ports.client) 2379) }}
ETCDCTL_ENDPOINTS: {{ $clientUrl }}
{{- include "etcd.clientTls" . }}
{{- end }}

{{- include "etcd.peerTls" . }}

{{- with .Values.backup }}
{{- if .enabled }}
ETCD_BACKUP_DIR: /var/lib/etcd/backups
ETCD_BACKUP_ARCHIVE: true
ETCD_BACKUP_INTERVAL: {{ .interval }}
ETCD_BACKUP_RETENTION: {{ int .localRetention }}
ETCD_BACKUP_URL: {{ quote .url }}
ETCD_BACKUP_UPLOAD_INTERVAL: {{ .uploadInterval }}
ETCD_BACKUP_UPLOAD_RETENTION: {{ int .retention }}
{{- if $secrets.backup }}
ETCD_BACKUP_KEY_FILE: /etc/etcd/backup/{{ .encryption.filename }}
{{- end }}
{{- end }}
{{- if and (or .enabled $.Values.restore.source) (not .useInstanceMetadata) }}
AWS_EC2_METADATA_DISABLED: true
{{- end }}
{{- end }}
{{- end }}

{{/* The variables with which a member, or a job, proves itself at the peer port. */}}
{{- define "etcd.peerTls" -}}
{{- $auth := .Values.auth }}
{{- if (include "etcd.secrets" . | fromYaml).peer }}
ETCD_PEER_CERT_FILE: /etc/etcd/peer/{{ $auth.peer.certFilename }}
ETCD_PEER_KEY_FILE: /etc/etcd/peer/{{ $auth.peer.certKeyFilename }}
ETCD_PEER_TRUSTED_CA_FILE: /etc/etcd/peer/{{ $auth.peer.caFilename }}
ETCD_PEER_CLIENT_CERT_AUTH: true
{{- /*
A peer proves itself by a name in the certificate that all members share. Its address proves nothing: after a restart,
DNS caches give the former address for half a minute, during which the others would refuse the member.
*/}}
ETCD_PEER_CERT_ALLOWED_HOSTNAME: {{ include "etcd.fullname" . }}-0.{{ include "etcd.domain" . }}
ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION: true
{{- else if $auth.peer.secureTransport }}
ETCD_PEER_AUTO_TLS: true
{{- end }}
{{- end }}

{{/* What the server's container shares with the one that restores its volume. */}}
{{- define "etcd.memberContainer" -}}
{{ include "etcd.containerSettings" . }}
env:
  - name: POD_NAME
    valueFrom:
      fieldRef:
        fieldPath: metadata.name
  {{- include "etcd.settings" . | include "etcd.env" | trim | nindent 2 }}
  {{- with .Values.extraEnvVars }}
  {{- tpl (toYaml .) $ | nindent 2 }}
  {{- end }}
envFrom:
  {{- with .Values.extraEnvVarsCM }}
  - configMapRef:
      name: {{ tpl . $ | quote }}
  {{- end }}
  {{- range list .Values.extraEnvVarsSecret .Values.backup.existingSecret | compact }}
  - secretRef:
      name: {{ tpl . $ | quote }}
  {{- end }}
  - configMapRef:
      name: {{ include "etcd.fullname" . }}-members
resources: {{- toYaml .Values.resources | nindent 2 }}
volumeMounts:
  - name: data
    mountPath: /var/lib/etcd
  {{- if .Values.backup.enabled }}
  {{- /* The server does not create its backup directory. This mount makes the kubelet create it. */}}
  - name: data
    mountPath: /var/lib/etcd/backups
    subPath: backups
  {{- end }}
  {{- include "etcd.secrets" . | fromYaml | include "etcd.volumeMounts" | nindent 2 }}
  {{- with .Values.extraVolumeMounts }}
  {{- tpl (toYaml .) $ | nindent 2 }}
  {{- end }}
{{- end }}
