{{/*
The pod of a job that declares the intended members, and removes the others. Takes "root", "secrets" like those of
"etcd.secrets", the further "flags" of the command, and whether it "restarts" stuck pods first.
*/}}
{{- define "etcd.trimPod" -}}
{{- $root := .root }}
{{- $name := include "etcd.fullname" $root -}}
metadata:
  labels: {{- include "etcd.hookLabels" (list $root "trim") | nindent 4 }}
  {{- with include "etcd.merge" (list $root $root.Values.hooks.podAnnotations) }}
  annotations: {{- . | nindent 4 }}
  {{- end }}
spec:
  {{- include "etcd.podSettings" $root | nindent 2 }}
  automountServiceAccountToken: {{ .restarts }}
  {{- if .restarts }}
  serviceAccountName: {{ $name }}-trim
  {{- end }}
  restartPolicy: Never
  containers:
    - name: trim
      {{- include "etcd.containerSettings" $root | nindent 6 }}
      {{- if .restarts }}
      {{- /* The members need their list even if the pod cannot reach the API of Kubernetes. */}}
      command:
        - sh
        - -c
        - etcdutl member restart-stuck --statefulset="$0" --members="${1#*=}"; exec etcdutl member trim "$@"
        - {{ $name }}
      {{- else }}
      command: [etcdutl, member, trim]
      {{- end }}
      args:
        - --keep={{ include "etcd.members" $root }}
        {{- /* Every pod that can exist: the cluster may serve although the members that stay are down. */}}
        - --endpoints={{ include "etcd.endpoints" (list $root 5) }}
        {{- toYaml .flags | nindent 8 }}
        {{- if .secrets.root }}
        - --user=root
        - --password-file=/etc/etcd/root/password
        {{- end }}
      env:
        {{- /* The peer certificates are read as a server would. Automatic TLS writes one into the directory. */}}
        - name: ETCD_DATA_DIR
          value: /tmp/data
        {{- range list "ETCD_LISTEN_PEER_URLS" "ETCD_INITIAL_ADVERTISE_PEER_URLS" }}
        - name: {{ . }}
          value: {{ include "etcd.scheme" $root.Values.auth.peer }}://localhost:{{ $root.Values.containerPorts.peer }}
        {{- end }}
        {{- with print (include "etcd.clientTls" $root) (include "etcd.peerTls" $root) }}
        {{- include "etcd.env" . | trim | nindent 8 }}
        {{- end }}
      resources: {{- toYaml $root.Values.hooks.resources | nindent 8 }}
      volumeMounts: {{- include "etcd.volumeMounts" .secrets | nindent 8 }}
  volumes: {{- include "etcd.volumes" .secrets | nindent 4 }}
{{- end }}
