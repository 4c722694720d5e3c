# shellcheck shell=bash
# The pods of the StatefulSet, and the members in them. A member is named by its pod's ordinal.
# shellcheck disable=SC2154 # life.bash sets the size.

members() {
    seq 0 $((size - 1))
}

etcdutl() {
    CAIRN_CACHE=off /opt/cairn/bin/etcdutl "$@"
}

# as_root COMMAND...: runs etcdctl or etcdutl against the service.
as_root() {
    ETCDCTL_ENDPOINTS=${ENDPOINTS:-$SERVICE} ETCDCTL_USER=root ETCDCTL_PASSWORD=$ROOT_PASSWORD \
        ETCDCTL_DIAL_TIMEOUT=20s ETCDCTL_COMMAND_TIMEOUT=20s "$@"
}

on_each_member() {
    ENDPOINTS=$(members | sed "s#.*#https://life-etcd-&.$DOMAIN:2379#" | paste -sd,) as_root "$@"
}

revision() {
    as_root etcdctl get / --write-out json | jq --exit-status .header.revision
}

leader() {
    on_each_member etcdctl endpoint status --write-out simple | sed -nE 's/.*etcd-([0-9])\..*, true, false, .*/\1/p' |
        grep .
}

pod_id() {
    kubectl get pod "life-etcd-$1" --output 'jsonpath={.metadata.uid}'
}

# is_replaced MEMBER FORMER-POD-ID
is_replaced() {
    local id
    id=$(pod_id "$1") && [ "$id" != "$2" ]
}

volume_of() {
    kubectl get persistentvolumeclaim "data-life-etcd-$1" --output 'jsonpath={.spec.volumeName}'
}

# Fails while the disruption budget forbids it.
evict() {
    printf '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "life-etcd-%s"}}' "$1" |
        kubectl create --raw "/api/v1/namespaces/default/pods/life-etcd-$1/eviction" -f -
}

# has_pods FILTER: whether the list of the StatefulSet's pods satisfies this filter of jq.
has_pods() {
    kubectl get pods --selector "$PODS,statefulset.kubernetes.io/pod-name" --output json |
        jq --exit-status ".items | $1" >/dev/null
}

has_no_pods() {
    has_pods 'length == 0'
}

# A member that crashes, or exceeds its memory, would otherwise pass as a pause.
has_no_restarts() {
    has_pods 'all(.[].status | .containerStatuses[], .initContainerStatuses[]?; .restartCount == 0)'
}

has_only_voters() {
    as_root etcdctl member list --write-out json |
        jq --exit-status ".members | length == $size and all(.name and (.isLearner | not))"
}

await_members() {
    local ready='.status.conditions // [] | any(.type == "Ready" and .status == "True")'
    within 600 has_pods "length == $size and all($ready)"
    within 200 has_only_voters
}

is_doctor_green() {
    on_each_member etcdutl doctor 2>&1 | tee -a "$RECORDS/doctor.log"
}

# The kubelet deletes the logs of a pod with it, but a hard link keeps them.
keep_pod_logs() {
    while sleep 3; do
        cp --recursive --link --no-clobber /var/log/pods "$RECORDS" 2>/dev/null || true
    done
}
