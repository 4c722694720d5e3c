{{- /* Takes the values "generation" (8 or 12), "image" and "extraEnvVars". */}}
{{- $name := print .Release.Name "-etcd" }}
{{- $domain := printf "%s-headless.%s.svc.cluster.local" $name .Release.Namespace }}
{{- $labels := dict "app.kubernetes.io/name" "etcd" "app.kubernetes.io/instance" .Release.Name }}
{{- $eight := eq (int .Values.generation) 8 }}
{{- if not $eight }}{{ $_ := set $labels "app.kubernetes.io/component" "etcd" }}{{ end }}
{{- $members := list }}
{{- range until 3 }}{{ $members = append $members (printf "%s-%d=http://%s-%d.%s:2380" $name . $name . $domain) }}{{ end }}
{{- $password := randAlphaNum 10 }}
apiVersion: v1
kind: Secret
metadata: {name: {{ $name }}}
data: {etcd-root-password: {{ b64enc $password | quote }}}
---
apiVersion: v1
kind: Secret
metadata: {name: {{ $name }}-jwt-token}
data: {jwt-token.pem: {{ genPrivateKey "rsa" | b64enc | quote }}}
{{- range list "" "-headless" }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}{{ . }}}
spec:
  {{- if . }}
  clusterIP: None
  publishNotReadyAddresses: true
  {{- end }}
  selector: {{ toJson $labels }}
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ $name }}}
spec:
  minAvailable: 51%
  selector: {matchLabels: {{ toJson $labels }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}}
spec:
  replicas: 3
  serviceName: {{ $name }}-headless
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ toJson $labels }}}
  template:
    metadata: {labels: {{ toJson $labels }}}
    spec:
      securityContext: {runAsUser: 1001, fsGroup: 1001}
      containers:
        - name: etcd
          image: {{ .Values.image }}
          command: [sh, -ec]
          args:
            - |
              if [ -s /bitnami/etcd/member_removal.log ]; then
                rm -rf "$ETCD_DATA_DIR"
                etcdctl --user "$ROOT" --endpoints {{ $name }}:2379 member add "$ETCD_NAME" \
                  --peer-urls "$ETCD_INITIAL_ADVERTISE_PEER_URLS"
                rm /bitnami/etcd/member_removal.log
                export ETCD_INITIAL_CLUSTER_STATE=existing
              fi
              mkdir -p -m 700 "$ETCD_DATA_DIR"
              echo "export ETCD_NAME=$ETCD_NAME" >"$ETCD_DATA_DIR/new_member_envs"
              exec etcd
          {{- if $eight }}
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -ec
                  - |
                    id=$(etcdctl --user "$ROOT" member list | grep ", $ETCD_NAME," | cut -d, -f1)
                    until etcdctl --user "$ROOT" --endpoints {{ $name }}:2379 member remove "$id" >/tmp/removal; do
                      sleep 1
                    done
                    cp /tmp/removal /bitnami/etcd/member_removal.log
          {{- end }}
          env:
            - {name: ROOT, value: "root:{{ $password }}"}
            - {name: ETCD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ETCD_DATA_DIR, value: /bitnami/etcd/data}
            {{- toYaml .Values.extraEnvVars | nindent 12 }}
            - {name: ETCD_AUTH_TOKEN, value: "jwt,priv-key=/token/jwt-token.pem,sign-method=RS256,ttl=10m"}
            - name: ETCD_ADVERTISE_CLIENT_URLS
              value: http://$(ETCD_NAME).{{ $domain }}:2379,http://{{ $name }}.{{ .Release.Namespace }}.svc.cluster.local:2379
            - {name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379"}
            - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "http://$(ETCD_NAME).{{ $domain }}:2380"}
            - {name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380"}
            - {name: ETCD_INITIAL_CLUSTER_TOKEN, value: etcd-cluster-k8s}
            - {name: ETCD_INITIAL_CLUSTER, value: {{ join "," $members | quote }}}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
          # Bitnami's probe waits a minute, which lets DNS caches forget the former address of the pod.
          readinessProbe:
            httpGet: {path: /health, port: client}
            initialDelaySeconds: 30
            periodSeconds: 2
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /bitnami/etcd}
            - {name: token, mountPath: /token}
      volumes:
        - {name: token, secret: {secretName: {{ $name }}-jwt-token}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 8Gi}}
