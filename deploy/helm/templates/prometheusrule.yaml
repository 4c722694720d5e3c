{{- $rule := .Values.metrics.prometheusRule }}
{{- if $rule.enabled }}
{{- /* The rules are narrowed to this release, so that no other etcd cluster gets each alert twice. */}}
{{- $job := printf "job=%q" (include "etcd.metricsJob" .) }}
{{- $rules := .Files.Get "files/etcd-rules.yml" | replace `job=~".*etcd.*"` $job | fromYaml }}
{{- $reason := "files/etcd-rules.yml has no rules: it must be a symbolic link to deploy/prometheus/etcd-rules.yml" -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "etcd.metadata" (dict "root" . "namespace" $rule.namespace "labels" $rule.additionalLabels) | nindent 2 }}
spec:
  groups:
    {{- required $reason $rules.groups | toYaml | nindent 4 }}
    {{- with $rule.rules }}
    - name: {{ include "etcd.fullname" $ }}-extra
      rules: {{- tpl (toYaml .) $ | nindent 8 }}
    {{- end }}
{{- end }}
