{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "etcd.metadata" (dict "root" .) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "etcd.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # Whoever reaches the peer port can change all data, whatever the users and roles.
    - from:
        - podSelector:
            matchLabels: {{- include "etcd.selector" . | nindent 14 }}
        # The jobs ask there whether a member runs.
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: {{ include "etcd.name" . }}-trim
              app.kubernetes.io/instance: {{ quote .Release.Name }}
      ports:
        - port: {{ .Values.containerPorts.peer }}
        - port: {{ .Values.containerPorts.client }}
    - ports:
        - port: {{ .Values.containerPorts.client }}
      {{- if not .Values.networkPolicy.allowExternal }}
      from:
        - podSelector:
            matchLabels:
              {{ include "etcd.fullname" . }}-client: "true"
      {{- end }}
    {{- if or .Values.metrics.enabled .Values.metrics.podMonitor.enabled }}
    - ports:
        - port: {{ .Values.containerPorts.metrics }}
    {{- end }}
    {{- with .Values.networkPolicy.extraIngress }}
    {{- tpl (toYaml .) $ | nindent 4 }}
    {{- end }}
{{- end }}
