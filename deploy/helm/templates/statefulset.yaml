{{- $selector := include "etcd.selector" . | fromYaml }}
{{- $secrets := include "etcd.secrets" . | fromYaml -}}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "etcd.metadata" (dict "root" .) | nindent 2 }}
spec:
  serviceName: {{ include "etcd.fullname" . }}-headless
  replicas: {{ .Values.replicaCount }}
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  updateStrategy: {{- toYaml .Values.updateStrategy | nindent 4 }}
  {{- if .Values.persistentVolumeClaimRetentionPolicy.enabled }}
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Retain
    whenDeleted: {{ .Values.persistentVolumeClaimRetentionPolicy.whenDeleted }}
  {{- end }}
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- include "etcd.merge" (list . $selector .Values.podLabels .Values.commonLabels) | nindent 8 }}
      {{- $annotations := dict "kubectl.kubernetes.io/default-container" "etcd" }}
      {{- if .Values.metrics.enabled }}
      {{- $_ := set $annotations "prometheus.io/scrape" "true" }}
      {{- $_ = set $annotations "prometheus.io/port" .Values.containerPorts.metrics }}
      {{- end }}
      annotations: {{- include "etcd.merge" (list . .Values.podAnnotations $annotations) | nindent 8 }}
    spec:
      {{- include "etcd.podSettings" . | nindent 6 }}
      automountServiceAccountToken: false
      serviceAccountName: {{ include "etcd.serviceAccount" . | quote }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 60 }}
      {{- $ownNode := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $selector) }}
      {{- if .Values.affinity }}
      affinity: {{- tpl (toYaml .Values.affinity) . | nindent 8 }}
      {{- else if eq .Values.podAntiAffinityPreset "hard" }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: {{- list $ownNode | toYaml | nindent 12 }}
      {{- else if eq .Values.podAntiAffinityPreset "soft" }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{- toYaml $ownNode | nindent 16 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        {{- $constraint := deepCopy . }}
        {{- $_ := set $constraint "labelSelector" (.labelSelector | default $ownNode.labelSelector) }}
        {{- tpl (list $constraint | toYaml) $ | nindent 8 }}
        {{- end }}
      {{- end }}
      {{- $restores := and .Values.restore.source (not .Values.diagnosticMode.enabled) }}
      {{- if or .Values.initContainers $restores }}
      initContainers:
        {{- with .Values.initContainers }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- end }}
        {{- if $restores }}
        - name: restore
          command: [etcdutl, member, seed]
          args:
            - {{ quote .Values.restore.source }}
            {{- with .Values.restore.toTime }}
            - {{ print "--to-time=" . | quote }}
            {{- end }}
            {{- with .Values.restore.toRevision }}
            - --to-revision={{ include "etcd.text" . }}
            {{- end }}
            {{- with .Values.restore.branch }}
            - {{ print "--branch=" . | quote }}
            {{- end }}
            {{- with .Values.restore.users }}
            - --users={{ . }}
            {{- end }}
            {{- if and $secrets.backup .Values.restore.encrypted }}
            - --backup-key-file=/etc/etcd/backup/{{ .Values.backup.encryption.filename }}
            {{- end }}
          {{- include "etcd.memberContainer" . | nindent 10 }}
        {{- end }}
      {{- end }}
      containers:
        - name: etcd
          {{- include "etcd.memberContainer" . | nindent 10 }}
          ports:
            {{- range $name, $port := .Values.containerPorts }}
            - name: {{ $name }}
              containerPort: {{ $port }}
            {{- end }}
          {{- if .Values.diagnosticMode.enabled }}
          command: [sh, -c, "trap exit TERM; sleep infinity & wait"]
          {{- else }}
          {{- range $name, $path := dict "startupProbe" "/livez" "livenessProbe" "/livez" "readinessProbe" "/readyz" }}
          {{- $probe := get $.Values $name }}
          {{- if $probe.enabled }}
          {{ $name }}:
            httpGet:
              path: {{ $path }}
              port: metrics
            {{- omit $probe "enabled" | toYaml | nindent 12 }}
          {{- end }}
          {{- end }}
          # The member serves until every node has stopped sending it new connections of the service.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "5"]
          {{- end }}
        {{- with .Values.sidecars }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- end }}
      volumes:
        {{- include "etcd.volumes" $secrets | nindent 8 }}
        {{- if not .Values.persistence.enabled }}
        - name: data
          emptyDir: {}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- end }}
  {{- with .Values.persistence }}
  {{- if .enabled }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        {{- with include "etcd.merge" (list $ .labels) }}
        labels: {{- . | nindent 10 }}
        {{- end }}
        {{- with include "etcd.merge" (list $ .annotations) }}
        annotations: {{- . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: {{- toYaml .accessModes | nindent 10 }}
        resources:
          requests:
            storage: {{ quote .size }}
        {{- $global := $.Values.global | default dict }}
        {{- with coalesce $global.storageClass .storageClass $global.defaultStorageClass }}
        storageClassName: {{ eq . "-" | ternary "" . | quote }}
        {{- end }}
        {{- with .selector }}
        selector: {{- tpl (toYaml .) $ | nindent 10 }}
        {{- end }}
  {{- end }}
  {{- end }}
