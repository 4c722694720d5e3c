{{- $service := .Values.service -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "etcd.metadata" (dict "root" . "suffix" "-headless" "annotations" $service.headless.annotations) | nindent 2 }}
spec:
  clusterIP: None
  # Members have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "etcd.serviceSelector" . | nindent 4 }}
  ports:
    {{- range list "client" "peer" }}
    - name: {{ . }}
      port: {{ get $.Values.containerPorts . }}
      targetPort: {{ . }}
    {{- end }}
{{- if $service.enabled }}
{{- $external := ne $service.type "ClusterIP" }}
---
apiVersion: v1
kind: Service
metadata: {{- include "etcd.metadata" (dict "root" . "annotations" $service.annotations) | nindent 2 }}
spec:
  type: {{ $service.type }}
  {{- with $service.clusterIP }}
  clusterIP: {{ quote . }}
  {{- end }}
  {{- if $external }}
  externalTrafficPolicy: {{ $service.externalTrafficPolicy }}
  {{- end }}
  {{- if eq $service.type "LoadBalancer" }}
  {{- pick $service "loadBalancerClass" "loadBalancerSourceRanges" | include "etcd.withoutEmpty" | nindent 2 }}
  {{- end }}
  selector: {{- include "etcd.serviceSelector" . | nindent 4 }}
  ports:
    - name: client
      port: {{ include "etcd.servicePort" . }}
      targetPort: client
      {{- with and $external ($service.nodePorts.client | default $service.nodePorts.clientPort) }}
      nodePort: {{ . }}
      {{- end }}
{{- end }}
