# shellcheck shell=bash
# Kubernetes' programs, as processes of the node, and its volumes.

write_kubeadm_files() {
    local phase addresses
    addresses=$(printf '127.0.0.1%s,' "${STORE_MEMBERS[@]}")
    cat >/etc/kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: $NODE}
nodeRegistration: {name: node, criSocket: "unix:///run/containerd/containerd.sock"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version --output=short)
imageRepository: localhost
encryptionAlgorithm: ECDSA-P256
networking: {serviceSubnet: $SERVICES_NET}
etcd: {local: {serverCertSANs: [$addresses], peerCertSANs: [$addresses]}}
END
    for phase in certs/all kubeconfig/all etcd/local control-plane/all; do
        kubeadm init phase "${phase%/*}" "${phase#*/}" --config /etc/kubeadm.yaml
    done >/var/log/kubeadm.log 2>&1
}

# kubeadm_flags PROGRAM: prints the flags of its static pod, one on each line.
kubeadm_flags() {
    sed -n 's/^ *- --/--/p' "/etc/kubernetes/manifests/$1.yaml"
}

# as_kubeadm PROGRAM FLAG...: starts the program with kubeadm's flags and these. It gets no other list of etcd servers.
as_kubeadm() {
    local flags
    mapfile -t flags < <(kubeadm_flags "$1" | grep -v '^--etcd-servers=')
    daemon "$1" "${flags[@]}" "${@:2}"
}

start_control_plane() {
    # A privileged pod could leave the node's isolation.
    as_kubeadm kube-apiserver --allow-privileged=false --etcd-servers="$(store_urls 2379)"
    within 400 kubectl get --raw /readyz
    # A program that loses its lease exits, and nothing here would restart it.
    as_kubeadm kube-controller-manager --leader-elect=false
    as_kubeadm kube-scheduler --leader-elect=false
    kubectl create clusterrolebinding kubelet-api --clusterrole system:kubelet-api-admin \
        --user kube-apiserver-kubelet-client >/dev/null
}

start_kubelet() {
    cat >/etc/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: /etc/kubernetes/pki/ca.crt}}
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
protectKernelDefaults: true
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
makeIPTablesUtilChains: false
clusterDNS: [$NODE]
clusterDomain: cluster.local
volumePluginDir: /var/lib/volume-plugins
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
END
    daemon kubelet --config /etc/kubelet.yaml --kubeconfig /etc/kubernetes/kubelet.conf --node-ip "$NODE"
    # The zeros leave the kernel's connection tracking as it is.
    daemon kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode nftables --cluster-cidr "$PODS_NET" --oom-score-adj 0 \
        --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
    within 300 kubectl wait --for condition=Ready node/node
    within 120 kubectl get serviceaccount default
}

# The volumes are "local", because the kubelet applies fsGroup to those, and not to a hostPath. None is used twice.
create_volumes() {
    local number
    for number in {1..40}; do
        mkdir -p "/volumes/v$number"
        cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: v$number}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  local: {path: /volumes/v$number}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}
END
    done | kubectl create --validate=false -f - >/dev/null
}
