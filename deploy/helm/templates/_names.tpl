{{/* Names, labels and URLs. They equal those of Bitnami's chart, because parent charts and volumes depend on them. */}}

{{- define "etcd.name" -}}
{{ .Values.nameOverride | default .Chart.Name }}
{{- end }}

{{- define "etcd.fullname" -}}
{{- $name := include "etcd.name" . }}
{{- $release := replace "." "-" .Release.Name }}
{{- $combined := contains $name $release | ternary $release (printf "%s-%s" $release $name) }}
{{- .Values.fullnameOverride | default $combined | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/*
APISIX's chart calls this template of Bitnami's library to find the secret. Templates are global, so other subcharts may
get this definition too: it must work for any chart.
*/}}
{{- define "common.names.fullname" -}}
{{ include "etcd.fullname" . }}
{{- end }}

{{/*
The services also select the pods of Bitnami's chart 8, which have no component. Helm changes the services even if
Kubernetes then refuses the StatefulSet.
*/}}
{{- define "etcd.serviceSelector" -}}
app.kubernetes.io/name: {{ include "etcd.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "etcd.selector" -}}
{{ include "etcd.serviceSelector" . }}
app.kubernetes.io/component: etcd
{{- end }}

{{/* The metadata of an object. Takes "root", and optionally "suffix", "name", "namespace", "labels", "annotations". */}}
{{- define "etcd.metadata" -}}
{{- $root := .root }}
{{- $labels := include "etcd.selector" $root | fromYaml }}
{{- $_ := set $labels "app.kubernetes.io/version" $root.Chart.AppVersion }}
{{- $_ = set $labels "app.kubernetes.io/managed-by" $root.Release.Service }}
{{- $_ = set $labels "helm.sh/chart" (printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_") -}}
name: {{ .name | default (print (include "etcd.fullname" $root) (.suffix | default "")) | quote }}
namespace: {{ .namespace | default $root.Release.Namespace | quote }}
labels: {{- include "etcd.merge" (list $root $labels .labels $root.Values.commonLabels) | nindent 2 }}
{{- with include "etcd.merge" (list $root .annotations $root.Values.commonAnnotations) }}
annotations: {{- . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Takes the root and maps of labels or annotations, of which the first wins. Expands templates in the values. */}}
{{- define "etcd.merge" -}}
{{- $merged := dict }}
{{- range rest . | compact | reverse }}
{{- range $key, $value := . }}
{{- $_ := set $merged $key (tpl (include "etcd.text" $value) (first $)) }}
{{- end }}
{{- end }}
{{- with $merged }}{{ toYaml . }}{{ end }}
{{- end }}

{{/* A scalar as text. Helm reads numbers in files as floats, and would print a million as 1e+06. */}}
{{- define "etcd.text" -}}
{{- if kindIs "float64" . }}{{ toJson . }}{{ else if not (kindIs "invalid" .) }}{{ . }}{{ end }}
{{- end }}

{{/* The domain of the members' host names. */}}
{{- define "etcd.domain" -}}
{{ include "etcd.fullname" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* Takes the root, "client" or "peer", and the name of a pod. */}}
{{- define "etcd.url" -}}
{{- $root := first . }}
{{- $port := index . 1 }}
{{- $host := printf "%s.%s" (last .) (include "etcd.domain" $root) }}
{{- include "etcd.scheme" (get $root.Values.auth $port) }}://{{ $host }}:{{ get $root.Values.containerPorts $port }}
{{- end }}

{{- define "etcd.scheme" -}}
{{ .secureTransport | ternary "https" "http" }}
{{- end }}

{{/* NAME=PEER_URL of each member. */}}
{{- define "etcd.members" -}}
{{- range $ordinal := until (int .Values.replicaCount) }}
{{- $pod := printf "%s-%d" (include "etcd.fullname" $) $ordinal }}
{{- if $ordinal }},{{ end }}{{ $pod }}={{ include "etcd.url" (list $ "peer" $pod) }}
{{- end }}
{{- end }}

{{/* Takes the root and a number of pods. The client URL of each of them. */}}
{{- define "etcd.endpoints" -}}
{{- $root := first . }}
{{- range $ordinal := last . | int | until }}
{{- $pod := printf "%s-%d" (include "etcd.fullname" $root) $ordinal }}
{{- if $ordinal }},{{ end }}{{ include "etcd.url" (list $root "client" $pod) }}
{{- end }}
{{- end }}

{{- define "etcd.serviceHost" -}}
{{ include "etcd.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "etcd.servicePort" -}}
{{ dig "ports" "client" .Values.service.port .Values.service }}
{{- end }}

{{- define "etcd.serviceUrl" -}}
{{ include "etcd.scheme" .Values.auth.client }}://{{ include "etcd.serviceHost" . }}:{{ include "etcd.servicePort" . }}
{{- end }}

{{- define "etcd.serviceAccount" -}}
{{- $account := .Values.serviceAccount }}
{{- $account.name | default ($account.create | ternary (include "etcd.fullname" .) "default") }}
{{- end }}

{{/* The dashboard selects jobs whose name contains "etcd". */}}
{{- define "etcd.metricsJob" -}}
{{- $job := printf "%s/%s" .Release.Namespace (include "etcd.fullname" .) }}
{{- .Values.metrics.job | default (contains "etcd" $job | ternary $job (print $job "-etcd")) }}
{{- end }}

{{/* The whole seconds of a duration such as 1m30s. */}}
{{- define "etcd.seconds" -}}
{{ toDate "2006Z07" "1970Z" | mustDateModify . | unixEpoch }}
{{- end }}
