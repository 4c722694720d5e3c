{{- /*
Refuses values that have the types of values.schema.json but cannot work, or would have no effect. Each check prints a
line for each fault, so that one run reports all of them.
*/}}

{{- define "etcd.faults.cluster" }}
{{- if lt (int .Values.replicaCount) 1 }}
replicaCount must be 1, 3 or 5: a cluster cannot remove its last member; to stop it and keep the volumes, uninstall the release
{{- else if gt (int .Values.replicaCount) 5 }}
replicaCount must be 1, 3 or 5: more members slow down each write
{{- else if not (has (int .Values.replicaCount) (list 1 3 5)) }}
replicaCount must be 1, 3 or 5: an even number survives no more failures than the odd number below it
{{- end }}
{{- $name := include "etcd.fullname" . }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" $name) }}
the name {{ $name }} must be a DNS label, in lower case, of at most 52 characters that begins with a letter; set fullnameOverride
{{- end }}
{{- if regexMatch "(^|/)(bitnami[a-z]*|milvusdb|coreos|etcd-development)/etcd$" .Values.image.repository }}
image.repository is {{ .Values.image.repository }}, but only Cairn's image can join members; set image.registry, image.repository and image.tag
{{- end }}
{{- if and .Values.image.registry (regexMatch "^[^/]*[.:][^/]*/" .Values.image.repository) }}
image.repository begins with a registry; move that to image.registry
{{- end }}
{{- $ports := values .Values.containerPorts }}
{{- if ne (len $ports) (toStrings $ports | uniq | len) }}
containerPorts must differ from each other
{{- end }}
{{- if not (has (int .Values.service.port) (list 2379 (include "etcd.servicePort" . | int))) }}
service.port and service.ports.client differ; set one of them
{{- end }}
{{- range $label, $value := include "etcd.selector" . | fromYaml }}
{{- range $map := list "podLabels" "commonLabels" }}
{{- if ne (dig $label $value (get $.Values $map | default dict)) $value }}
{{ $map }} cannot change {{ $label }}, by which the services select the members
{{- end }}
{{- end }}
{{- end }}
{{- $retention := include "etcd.text" .Values.autoCompactionRetention }}
{{- if and (eq (toString .Values.autoCompactionMode) "revision") (not (regexMatch "^[0-9]*$" $retention)) }}
autoCompactionRetention must be a number of revisions if autoCompactionMode is "revision", but is {{ $retention }}
{{- end }}
{{- end }}

{{- define "etcd.faults.objects" }}
{{- with .Values.service }}
{{- if and .nodePorts.client (eq .type "ClusterIP") }}
service.nodePorts.client would have no effect with service.type=ClusterIP
{{- end }}
{{- if and (or .loadBalancerSourceRanges .loadBalancerClass) (ne .type "LoadBalancer") }}
service.loadBalancerSourceRanges and service.loadBalancerClass require service.type=LoadBalancer
{{- end }}
{{- if and (eq (toString .clusterIP) "None") (ne .type "ClusterIP") }}
service.clusterIP=None requires service.type=ClusterIP
{{- end }}
{{- end }}
{{- with .Values.persistentVolumeClaimRetentionPolicy }}
{{- if and (not .enabled) (eq .whenDeleted "Delete") }}
persistentVolumeClaimRetentionPolicy.whenDeleted would have no effect without persistentVolumeClaimRetentionPolicy.enabled=true
{{- end }}
{{- end }}
{{- with (((.Values.global).compatibility).openshift).adaptSecurityContext }}
{{- if not (has . (list "auto" "force" "disabled")) }}
global.compatibility.openshift.adaptSecurityContext must be auto, force or disabled
{{- end }}
{{- end }}
{{- range $probe := list "startupProbe" "livenessProbe" }}
{{- if gt (dig "successThreshold" 1 (get $.Values $probe) | int) 1 }}
{{ $probe }}.successThreshold must be 1, as Kubernetes requires
{{- end }}
{{- end }}
{{- range .Values.extraVolumes }}
{{- if eq (toString .name) "data" }}
extraVolumes has a volume named data, which is the name of the member's own
{{- end }}
{{- end }}
{{- $volumes := list "data" }}
{{- $own := include "etcd.secrets" . | fromYaml | include "etcd.volumes" | fromYamlArray }}
{{- range concat $own (.Values.extraVolumes | default list) }}{{ $volumes = append $volumes (tpl (toString .name) $) }}{{ end }}
{{- range .Values.extraVolumeMounts }}
{{- if not (has (tpl (toString .name) $) $volumes) }}
extraVolumeMounts has {{ .name }}, which is no volume in extraVolumes
{{- end }}
{{- end }}
{{- with .Values.metrics.podMonitor }}
{{- if and .enabled (gt (include "etcd.seconds" .scrapeTimeout | int) (include "etcd.seconds" .interval | int)) }}
metrics.podMonitor.scrapeTimeout is longer than its interval, so Prometheus would not scrape; set both
{{- end }}
{{- end }}
{{- end }}

{{- /* The bytes of a quantity such as 512Mi. */}}
{{- define "etcd.bytes" }}
{{- $units := dict "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $text := include "etcd.text" . }}
{{- $unit := regexFind "[a-zA-Z]*$" $text }}
{{- mulf (trimSuffix $unit $text | float64) (get $units $unit | default 1) | int64 }}
{{- end }}

{{- define "etcd.faults.memory" }}
{{- with dig "limits" "memory" "" (.Values.resources | default dict) }}
{{- $limit := include "etcd.bytes" . | int64 }}
{{- if lt $limit (include "etcd.bytes" "128Mi" | int64) }}
resources.limits.memory is {{ . }}, but a member needs at least 128Mi
{{- else if lt $limit (dig "requests" "memory" 0 $.Values.resources | include "etcd.bytes" | int64) }}
resources.limits.memory is {{ . }}, which is less than resources.requests.memory; set both
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd.faults.users" }}
{{- with .Values.auth.rbac }}
{{- if and .create (not .rootPassword) (not .existingSecret) }}
root needs a password: set auth.rbac.rootPassword or auth.rbac.existingSecret, or run without users by auth.rbac.create=false
{{- else if and .create .rootPassword .existingSecret }}
auth.rbac.rootPassword would have no effect beside auth.rbac.existingSecret; set one of them
{{- else if and (not .create) (or .rootPassword .existingSecret) }}
a password for root would have no effect, and anyone could connect; set auth.rbac.create=true
{{- else if and (not .create) (eq (toString .allowNoneAuthentication) "false") }}
auth.rbac.allowNoneAuthentication=false requires auth.rbac.create=true
{{- else if gt (.rootPassword | default "" | toString | len) 72 }}
auth.rbac.rootPassword has more than 72 bytes, which is the limit of bcrypt
{{- else if and .rootPassword (ne .existingSecretPasswordKey "etcd-root-password") }}
auth.rbac.existingSecretPasswordKey would have no effect without auth.rbac.existingSecret
{{- end }}
{{- end }}
{{- with .Values.auth.token }}
{{- if and .enabled (eq (toString .type) "jwt") (not .privateKey.existingSecret) }}
auth.token.type=jwt requires auth.token.privateKey.existingSecret, because the chart generates no key
{{- else if and .privateKey.existingSecret (or (not .enabled) (eq (toString .type) "simple")) }}
auth.token.privateKey.existingSecret would have no effect with simple tokens
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd.faults.tls" }}
{{- $issued := false }}
{{- range $port, $tls := pick .Values.auth "client" "peer" }}
{{- if not $tls.secureTransport }}
{{- range $key := list "existingSecret" "enableAuthentication" "useAutoTLS" }}
{{- if get $tls $key }}
auth.{{ $port }}.{{ $key }} would have no effect without auth.{{ $port }}.secureTransport=true
{{- end }}
{{- end }}
{{- else if $tls.useAutoTLS }}
{{- if or $tls.existingSecret $tls.enableAuthentication }}
auth.{{ $port }}.useAutoTLS excludes existingSecret and enableAuthentication, because its certificates have no CA
{{- end }}
{{- else }}
{{- if not $tls.existingSecret }}
{{- $issued = true }}
{{- if not $.Values.certManager.issuerRef }}
auth.{{ $port }}.secureTransport requires auth.{{ $port }}.existingSecret or certManager.issuerRef
{{- else if ne (printf "%s %s" $tls.certFilename $tls.certKeyFilename) "tls.crt tls.key" }}
cert-manager writes tls.crt and tls.key; remove auth.{{ $port }}.certFilename and auth.{{ $port }}.certKeyFilename
{{- end }}
{{- end }}
{{- if and (not $tls.caFilename) (or $tls.enableAuthentication (eq $port "peer")) }}
auth.{{ $port }}.caFilename is required to verify the certificates of {{ $port }}s
{{- end }}
{{- if and (eq $port "peer") (eq (toString $tls.enableAuthentication) "false") }}
auth.peer.enableAuthentication cannot be false: members with certificates always verify each other
{{- end }}
{{- end }}
{{- end }}
{{- if and .Values.certManager.issuerRef (not $issued) }}
certManager.issuerRef would have no effect: no port has secureTransport without an existingSecret
{{- end }}
{{- end }}

{{- define "etcd.faults.backups" }}
{{- with .Values.backup }}
{{- if and .enabled (not .url) }}
backup.enabled requires backup.url: backups on the members' volumes would be lost with them
{{- else if and .url (not .enabled) }}
backup.url would have no effect, and no backups would be taken; set backup.enabled=true
{{- end }}
{{- range $name := list "interval" "uploadInterval" }}
{{- if lt (include "etcd.seconds" (get $.Values.backup $name) | int) 1 }}
backup.{{ $name }} must be at least 1s
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.restore }}
{{- if and (not .source) (or .toTime .toRevision .branch) }}
restore.toTime, restore.toRevision and restore.branch require restore.source
{{- else if and .toTime .toRevision }}
restore.toTime and restore.toRevision exclude each other
{{- else if and (regexMatch "[.]db([.]enc)?([?].*)?$" (toString .source)) (or .toTime .toRevision .branch) }}
restore.source is a snapshot, which has one state; remove restore.toTime, restore.toRevision and restore.branch
{{- end }}
{{- if and .source (hasPrefix "/" .source) (not $.Values.extraVolumeMounts) }}
restore.source is a path, which requires a volume in extraVolumes and extraVolumeMounts
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd.faults.variables" }}
{{- $settings := include "etcd.settings" . | fromYaml }}
{{- range .Values.extraEnvVars }}
{{- if or (hasKey $settings .name) (has .name (list "POD_NAME" "ETCD_INITIAL_CLUSTER" "ETCD_INITIAL_CLUSTER_STATE")) }}
extraEnvVars has {{ .name }}, which the chart sets from its values
{{- else if and (eq .name "ETCD_FORCE_NEW_CLUSTER") (gt (int $.Values.replicaCount) 1) }}
extraEnvVars has ETCD_FORCE_NEW_CLUSTER, with which each member would become a cluster of its own; see "Lost volume or quorum" in the README
{{- else if eq .name "ETCD_CONFIG_FILE" }}
extraEnvVars has ETCD_CONFIG_FILE, with which the server would ignore the chart's settings
{{- else if regexMatch "^(ALLOW_NONE_AUTHENTICATION|ETCD_(ROOT_PASSWORD|CFG_|DISASTER_|START_FROM_|INIT_SNAPSHOT|DISABLE_).*)$" .name }}
extraEnvVars has {{ .name }}, which only Bitnami's scripts read
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd.faults.bitnami" }}
{{- /* JSON gives all numbers the type that they have in the table. */}}
{{- $values := toJson .Values | fromJson }}
{{- range $row := .Files.Get "files/bitnami.yaml" | fromYamlArray }}
{{- range $path := $row.values }}
{{- $value := $values }}
{{- range splitList "." $path }}{{ $value = get ($value | default dict) . }}{{ end }}
{{- if and (or $value (kindIs "bool" $value)) (not (has $value ($row.accept | default list))) }}
{{ $path }} is a value of Bitnami's chart that this chart does not implement: {{ $row.advice }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- $faults := list }}
{{- range list "cluster" "objects" "memory" "users" "tls" "backups" "variables" "bitnami" }}
{{- $faults = concat $faults (include (print "etcd.faults." .) $ | splitList "\n" | compact) }}
{{- end }}
{{- if $faults }}
{{- fail (printf "the values of the chart %s cannot work:\n- %s" .Chart.Name (join "\n- " $faults)) }}
{{- end }}
