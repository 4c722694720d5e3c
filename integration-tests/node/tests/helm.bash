# shellcheck shell=bash
# Goal: whatever people do with Helm, no acknowledged write is lost and two clusters never serve. After the last correct
# command, the cluster is healthy at the intended size without further help.
# Method: each kind of step runs once, in an order and with sizes and delays that follow from TEST_SEED. Pods are
# evicted and volumes are lost meanwhile. One client writes through the service, and another asks each pod for its
# cluster.

# shellcheck source=integration-tests/node/tests/support/chart.bash
. /test/support/chart.bash

seed=${TEST_SEED:-$SRANDOM}
RANDOM=$seed
SIZES=(1 3 3 5 5)

# The size and the log level of the last correct command, its revision, and the size that the present step asks for.
size=3 level=info revision=1 target=3

write_values() {
    cat >values.yaml <<END
replicaCount: $size
logLevel: $level
auth: {rbac: {rootPassword: secret}}
resources: {requests: {cpu: 50m, memory: 256Mi}, limits: {memory: 512Mi}}
minReadySeconds: 0
$SHARED_NODE
END
}

# deploy OPTION...: the options take precedence over the correct values.
deploy() {
    write_values
    helm upgrade --install "$RELEASE" "$CHART" --values values.yaml "$@" >>/var/log/helm.log 2>&1
}

correct() {
    size=$target
    deploy --wait --timeout 10m
}

# Helm refuses an upgrade while an interrupted one is pending.
roll_back() {
    target=$size
    helm rollback "$RELEASE" "$revision" --wait --timeout 10m >>/var/log/helm.log 2>&1
}

correct_or_roll_back() {
    if ((RANDOM % 2)); then correct; else roll_back; fi
}

uninstall() {
    helm uninstall "$RELEASE" --wait --cascade foreground >>/var/log/helm.log 2>&1
}

step_resize() {
    correct
}

step_roll() {
    if [ "$level" = info ]; then level=warn; else level=info; fi
    correct
}

# The hook passes, and Kubernetes then refuses the StatefulSet.
step_refused() {
    deploy --set "replicaCount=$target,persistence.size=4Gi" && return 1
    correct_or_roll_back
}

step_wrong_image() {
    deploy --set "replicaCount=$target,image.tag=wrong" --timeout 10s && return 1
    correct_or_roll_back
}

# Every new or restarted pod exits at once.
step_crashing() {
    deploy --set "replicaCount=$target" --set-json 'extraEnvVars=[{"name":"ETCD_MAX_TXN_OPS","value":"many"}]' \
        --rollback-on-failure --timeout 40s && return 1
    correct_or_roll_back
}

# The time is up in the hook, or while members join.
step_impatient() {
    deploy --set "replicaCount=$target" --rollback-on-failure --timeout "$((5 + RANDOM % 20))s" || true
    roll_back
}

step_interrupted() {
    timeout --signal KILL "$((1 + RANDOM % 20))" \
        helm upgrade "$RELEASE" "$CHART" --values values.yaml --set "replicaCount=$target" --wait \
        >>/var/log/helm.log 2>&1 || true
    roll_back
}

# Fewer pods than a quorum of the members cannot serve.
step_reinstall() {
    ((target > size / 2)) || target=$size
    uninstall
    correct
}

# The objects are applied without a release, at one size and then at another.
step_template() {
    uninstall
    for size in "$size" "$target"; do
        write_values
        follow 'With helm template.1' >>/var/log/helm.log
        within 300 is_healthy
    done
    helm template "$RELEASE" "$CHART" --namespace helm --values values.yaml |
        kubectl delete --ignore-not-found --cascade=foreground -f - >>/var/log/helm.log
    correct
}

# evict ORDINAL: the disruption budget may refuse.
evict() {
    local pod=$NAME-$1
    kubectl create --raw "/api/v1/namespaces/helm/pods/$pod/eviction" -f - \
        <<<'{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "'"$pod"'"}}' || true
}

lose_volume() {
    kubectl delete --wait=false persistentvolumeclaim "data-$NAME-$1"
    kubectl delete --wait=false --ignore-not-found pod "$NAME-$1"
}

# disturb SECONDS ORDINAL LOSES: a volume is lost only if the members that stay can bear that.
disturb() {
    sleep "$1"
    if (($3 && size >= 3 && target >= 3)); then
        say "pod $2 loses its volume"
        lose_volume "$2" >/dev/null
    else
        say "evicting pod $2"
        evict "$2" >/dev/null 2>&1
    fi
}

is_healthy() {
    local counts='jsonpath={.status.replicas} {.status.readyReplicas}'
    has_voters "$size" && [ "$(kubectl get statefulset "$NAME" --output "$counts")" = "$size $size" ] &&
        [ "$(kubectl get persistentvolumeclaims --output 'jsonpath={..deletionTimestamp}')" = '' ]
}

# A pod that is not a member refuses the connection.
record_clusters() {
    local ordinal
    until [ -e stop ]; do
        for ordinal in {0..4}; do
            etcdctl --endpoints "$NAME-$ordinal.$NAME-headless.helm.svc.cluster.local:2379" --user "$login" \
                --dial-timeout 1s --command-timeout 1s get key --write-out fields 2>/dev/null | grep ClusterID || true
        done
        sleep 1
    done >clusters
}

run_steps() {
    local step disturber
    for step in "$@"; do
        target=$size
        while ((target == size)); do target=${SIZES[RANDOM % ${#SIZES[@]}]}; done
        say "$step, from $size to $target"
        local disturbance=("$((RANDOM % 15))" "$((RANDOM % size))" "$((RANDOM % 3))")
        disturb "${disturbance[@]}" &
        disturber=$!
        "step_${step//-/_}"
        wait "$disturber"
        within 300 is_healthy
        revision=$(helm history "$RELEASE" --max 1 | awk 'END { print $1 }')
    done
}

read -ra steps <<<"${TEST_STEPS:-}"
if [ "${#steps[@]}" -eq 0 ]; then
    for step in resize roll refused wrong-image crashing impatient interrupted reinstall template; do
        place=$((RANDOM % (${#steps[@]} + 1)))
        steps=("${steps[@]:0:place}" "$step" "${steps[@]:place}")
    done
fi
say "seed $seed: ${steps[*]}"

enter helm restricted
login=root:secret
correct
rm -f stop
record_clusters &
recorder=$!
while_writing run_steps "${steps[@]}"
wait "$recorder"
say "$(wc -l <clusters) answers came from these clusters: $(sort -u clusters)"
[ "$(sort -u clusters | wc -l)" -eq 1 ]
