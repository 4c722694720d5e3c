{{- /*
The job that declares the intended members once the cluster serves. No hook can do that after an installation on old
volumes, or after an upgrade of a stopped cluster: Helm runs later hooks only when all pods are ready, and the new pods
need the list for that. So this job is an ordinary object. Jobs are immutable, so its name changes with the pods.
A failed job would mark the release as degraded for good, so this one waits for up to a year.
*/}}
{{- if not .Values.diagnosticMode.enabled }}
{{- $secrets := pick (include "etcd.secrets" . | fromYaml) "root" "client" "peer" }}
{{- $restarts := dig "restartStuckPods" true .Values.hooks }}
{{- $pod := include "etcd.trimPod" (dict "root" . "secrets" $secrets "flags" (list "--wait=8760h") "restarts" $restarts) }}
{{- $members := include (print .Template.BasePath "/statefulset.yaml") . }}
{{- $suffix := print "-trim-" (print $pod $members | sha256sum | trunc 5) }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "etcd.metadata" (dict "root" . "suffix" $suffix) | nindent 2 }}
spec:
  # The command fails if the hook of a later upgrade declares another list. A second attempt would undo that.
  backoffLimit: 0
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{type: DisruptionTarget, status: "True"}]
  template: {{- $pod | nindent 4 }}
{{- if $restarts }}
{{- $name := include "etcd.fullname" . }}
{{- $metadata := include "etcd.metadata" (dict "root" . "suffix" "-trim") }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ $name }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range until (int .Values.replicaCount) }}
      - {{ $name }}-{{ . }}
      {{- end }}
    verbs: [get, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-trim}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-trim, namespace: {{ quote .Release.Namespace }}}
{{- end }}
{{- end }}
