# The real etcd in a plain StatefulSet. Its TLS, resources, readiness probe, pause before a stop and disruption budget
# equal those of the chart in this test. It takes no backups. life.bash sets the replicas and the list of members.
apiVersion: v1
kind: Service
metadata:
  name: life-etcd-headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: etcd}
  ports:
    - {name: peer, port: 2380}
---
apiVersion: v1
kind: Service
metadata:
  name: life-etcd
spec:
  selector: {app.kubernetes.io/name: etcd}
  ports:
    - {name: client, port: 2379}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: life-etcd
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: etcd}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: life-etcd
spec:
  serviceName: life-etcd-headless
  replicas: 5
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: etcd}
  template:
    metadata:
      labels: {app.kubernetes.io/name: etcd}
    spec:
      terminationGracePeriodSeconds: 60
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1001
        fsGroup: 1001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: etcd
          image: localhost/real-etcd:1
          args:
            - --name=$(POD_NAME)
            - --data-dir=/data/etcd
            - --listen-client-urls=https://0.0.0.0:2379
            - --advertise-client-urls=https://$(POD_NAME).life-etcd-headless.default.svc.cluster.local:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --initial-advertise-peer-urls=https://$(POD_NAME).life-etcd-headless.default.svc.cluster.local:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --cert-file=/client/tls.crt
            - --key-file=/client/tls.key
            - --trusted-ca-file=/client/ca.crt
            - --client-cert-auth
            - --peer-cert-file=/peer/tls.crt
            - --peer-key-file=/peer/tls.key
            - --peer-trusted-ca-file=/peer/ca.crt
            - --peer-client-cert-auth
            - --peer-skip-client-san-verification
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          envFrom:
            - configMapRef: {name: life-etcd-members}
          readinessProbe:
            httpGet: {path: /readyz, port: 2381}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 5
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          resources:
            requests: {cpu: 250m, memory: 512Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: client, mountPath: /client}
            - {name: peer, mountPath: /peer}
      volumes:
        - {name: client, secret: {secretName: life-client}}
        - {name: peer, secret: {secretName: life-peer}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 8Gi}
