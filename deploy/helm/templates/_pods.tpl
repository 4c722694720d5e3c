{{/* What the pods of the members, of the hook and of the test have in common. */}}

{{- define "etcd.podSettings" -}}
{{- /* A service named "etcd" would add variables such as ETCD_PORT, of which the server warns. */ -}}
enableServiceLinks: false
{{- with concat ((.Values.global).imagePullSecrets | default list) (.Values.image.pullSecrets | default list) }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "map" . }}{{ quote .name }}{{ else }}{{ quote . }}{{ end }}
  {{- end }}
{{- end }}
{{- include "etcd.securityContext" (list . .Values.podSecurityContext) }}
{{- with pick .Values "nodeSelector" "tolerations" "priorityClassName" | include "etcd.withoutEmpty" }}
{{ tpl . $ }}
{{- end }}
{{- end }}

{{- define "etcd.containerSettings" -}}
{{- $image := .Values.image }}
{{- $registry := (.Values.global).imageRegistry | default $image.registry }}
{{- $name := list $registry $image.repository | compact | join "/" }}
{{- $tag := $image.tag | default .Chart.AppVersion -}}
image: {{ empty $image.digest | ternary (print $name ":" $tag) (print $name "@" $image.digest) | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
{{- include "etcd.securityContext" (list . .Values.containerSecurityContext) }}
{{- end }}

{{/* Takes the root and a security context. OpenShift assigns the user and the groups itself. */}}
{{- define "etcd.securityContext" -}}
{{- $context := last . }}
{{- $global := (first .).Values.global }}
{{- $adapts := toString ((($global).compatibility).openshift).adaptSecurityContext }}
{{- $isOpenShift := (first .).Capabilities.APIVersions.Has "security.openshift.io/v1" }}
{{- if or (eq $adapts "force") (and (eq $adapts "auto") $isOpenShift) }}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- end }}
{{- if $context.enabled }}
securityContext: {{- omit $context "enabled" | toYaml | nindent 2 }}
{{- end }}
{{- end }}

{{/* The entries of a map that are not empty, as YAML. */}}
{{- define "etcd.withoutEmpty" -}}
{{- $kept := dict }}
{{- range $key, $value := . }}{{ if $value }}{{ $_ := set $kept $key $value }}{{ end }}{{ end }}
{{- with $kept }}{{ toYaml . }}{{ end }}
{{- end }}

{{/*
The secrets that a member reads: a map from a directory in /etc/etcd to the source of its volume. Each is mounted as a
whole directory, because the kubelet does not update a file that is mounted with subPath.
*/}}
{{- define "etcd.secrets" -}}
{{- $auth := .Values.auth }}
{{- if $auth.rbac.create }}
root:
  secretName: {{ tpl ($auth.rbac.existingSecret | default (include "etcd.fullname" .)) . | quote }}
  items:
    - key: {{ and $auth.rbac.existingSecret $auth.rbac.existingSecretPasswordKey | default "etcd-root-password" | quote }}
      path: password
{{- end }}
{{- range $port := list "client" "peer" }}
{{- $tls := get $auth $port }}
{{- if and $tls.secureTransport (not $tls.useAutoTLS) }}
{{- $issued := printf "%s-%s-tls" (include "etcd.fullname" $) (eq $port "client" | ternary "server" $port) }}
{{ $port }}:
  secretName: {{ tpl ($tls.existingSecret | default $issued) $ | quote }}
{{- end }}
{{- end }}
{{- if and $auth.token.enabled $auth.token.privateKey.existingSecret }}
token:
  secretName: {{ tpl $auth.token.privateKey.existingSecret . | quote }}
{{- end }}
{{- if and .Values.backup.encryption.existingSecret (or .Values.backup.enabled .Values.restore.source) }}
backup:
  secretName: {{ tpl .Values.backup.encryption.existingSecret . | quote }}
{{- end }}
{{- end }}

{{/* Takes a map like that of "etcd.secrets". */}}
{{- define "etcd.volumes" -}}
- name: tmp
  emptyDir: {}
{{- range $name, $source := . }}
- name: {{ $name }}-secret
  secret: {{- toYaml $source | nindent 4 }}
{{- end }}
{{- end }}

{{- define "etcd.volumeMounts" -}}
- name: tmp
  mountPath: /tmp
{{- range $name, $_ := . }}
- name: {{ $name }}-secret
  mountPath: /etc/etcd/{{ $name }}
  readOnly: true
{{- end }}
{{- end }}

{{/* Takes a map of variables as YAML. */}}
{{- define "etcd.env" -}}
{{- range $name, $value := fromYaml . }}
- name: {{ $name }}
  value: {{ include "etcd.text" $value | quote }}
{{- end }}
{{- end }}

{{/* The variables with which etcdctl and etcdutl use TLS. They present the certificate of the client port. */}}
{{- define "etcd.clientTls" -}}
{{- with .Values.auth.client }}
{{- if and .secureTransport .caFilename }}
ETCDCTL_CACERT: /etc/etcd/client/{{ .caFilename }}
{{- end }}
{{- if .enableAuthentication }}
ETCDCTL_CERT: /etc/etcd/client/{{ .certFilename }}
ETCDCTL_KEY: /etc/etcd/client/{{ .certKeyFilename }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The labels of the pod of a hook. Takes the root and the hook's name. The label "name" differs from that of the members,
because the services select no component.
*/}}
{{- define "etcd.hookLabels" -}}
{{- $root := first . }}
{{- $labels := dict "app.kubernetes.io/instance" $root.Release.Name "app.kubernetes.io/component" (last .) }}
{{- $_ := set $labels "app.kubernetes.io/name" (printf "%s-%s" (include "etcd.name" $root) (last .)) }}
{{- $_ = set $labels (printf "%s-client" (include "etcd.fullname" $root)) "true" }}
{{- include "etcd.merge" (list $root $labels $root.Values.hooks.podLabels $root.Values.commonLabels) }}
{{- end }}
