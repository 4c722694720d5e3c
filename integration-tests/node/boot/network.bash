# shellcheck shell=bash
# The node's network, which has no route out, and its name server. The addresses are those reserved for documentation.

NODE=192.0.2.1 PODS_NET=192.0.2.0/24 SERVICES_NET=198.51.100.0/24

start_network() {
    hostname node
    printf '127.0.0.1 localhost\n%s node\n' $NODE >/etc/hosts
    echo "nameserver $NODE" >/etc/resolv.conf
    ip link set lo up
    ip link add pods address 02:00:00:00:00:01 type bridge
    ip address add $NODE/24 dev pods
    ip link set pods up
    ip route add $SERVICES_NET dev pods
    mkdir -p /etc/cni/net.d
    cat >/etc/cni/net.d/pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "isDefaultGateway": true,
  "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "$PODS_NET"}}]}
END
}

# CoreDNS caches for 30 s, as in most clusters. It has no server to forward to.
start_dns() {
    cat >/etc/Corefile <<END
.:53 {
    bind $NODE
    errors
    kubernetes cluster.local in-addr.arpa {
        kubeconfig $KUBECONFIG $(kubectl config current-context)
        ttl 30
    }
    cache 30
}
END
    daemon coredns -conf /etc/Corefile
    within 120 getent hosts kubernetes.default.svc.cluster.local
}
