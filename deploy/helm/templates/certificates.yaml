{{- range $port, $secret := pick (include "etcd.secrets" . | fromYaml) "client" "peer" }}
{{- if not (get $.Values.auth $port).existingSecret }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "etcd.metadata" (dict "root" $ "suffix" (print "-" $port)) | nindent 2 }}
spec:
  secretName: {{ quote $secret.secretName }}
  issuerRef: {{- toYaml $.Values.certManager.issuerRef | nindent 4 }}
  duration: {{ $.Values.certManager.duration }}
  privateKey:
    algorithm: ECDSA
    rotationPolicy: Always
  usages: [digital signature, server auth, client auth]
  # There is no common name, which the server would take for a user.
  subject:
    organizationalUnits: [{{ include "etcd.fullname" $ }}-{{ $port }}]
  # The wildcard covers members that are added later.
  dnsNames:
    - "*.{{ include "etcd.domain" $ }}"
    {{- if eq $port "client" }}
    {{- $service := include "etcd.fullname" $ }}
    - {{ $service }}
    - {{ $service }}.{{ $.Release.Namespace }}
    - {{ $service }}.{{ $.Release.Namespace }}.svc
    - {{ include "etcd.serviceHost" $ }}
    {{- with $.Values.certManager.dnsNames }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $.Values.certManager.ipAddresses }}
  ipAddresses: {{- toYaml . | nindent 4 }}
  {{- end }}
    {{- end }}
{{- end }}
{{- end }}
