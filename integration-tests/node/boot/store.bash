# shellcheck shell=bash
# Kubernetes' own store: members of the distribution, with the flags and certificates that kubeadm wrote for etcd.
# Member N is a process of the node that listens at 127.0.0.1N.

mapfile -t STORE_MEMBERS < <(seq "${NODE_STORE_MEMBERS:-1}")
STORE_PIDS=()

# store_urls PORT
store_urls() {
    printf "https://127.0.0.1%s:$1\n" "${STORE_MEMBERS[@]}" | paste -sd,
}

# Of two values of a flag, the server takes the last.
start_store_member() {
    local address=127.0.0.1$1 flags cluster
    mapfile -t flags < <(kubeadm_flags etcd)
    cluster=$(store_urls 2380 | sed -E 's#https://127.0.0.1(.)#store-\1=&#g')
    CAIRN_PROFILE=small CAIRN_CACHE=off /opt/cairn/bin/etcd "${flags[@]}" --name="store-$1" \
        --data-dir="/var/lib/store-$1" --initial-cluster="$cluster" --listen-metrics-urls="http://$address:2381" \
        --{listen,advertise}-client-urls="https://$address:2379" \
        --{listen,initial-advertise}-peer-urls="https://$address:2380" >>"/var/log/store-$1.log" 2>&1 &
    STORE_PIDS[$1]=$!
}

await_store_member() {
    within 300 curl --fail --silent --show-error --max-time 10 "http://127.0.0.1$1:2381/readyz"
}

start_store() {
    local member
    rm -f /var/log/store-*.log
    for member in "${STORE_MEMBERS[@]}"; do start_store_member "$member"; done
    for member in "${STORE_MEMBERS[@]}"; do await_store_member "$member"; done
}

# stop_store_member NUMBER SIGNAL: returns the exit status of the member. After a minute, it kills the member.
stop_store_member() {
    local pid=${STORE_PIDS[$1]}
    kill "-$2" "$pid"
    within 60 test ! -e "/proc/$pid" || kill -KILL "$pid"
    wait "$pid"
}
