# shellcheck shell=bash
# Goal: the commands of deploy/kubernetes/README.md work, and the StatefulSet never bootstraps a second cluster.
# Method: they run as written, and one cluster goes through all sections.

# shellcheck source=integration-tests/node/tests/support/stateful-set.bash
. /test/support/stateful-set.bash

# field POD PATH
field() {
    kubectl get pod "$1" --output "jsonpath={$2}"
}

data_of() {
    echo "/volumes/$(kubectl get persistentvolumeclaim "data-$1" --output 'jsonpath={.spec.volumeName}')/data"
}

delete_pods() {
    kubectl scale statefulset etcd --replicas 0
    kubectl wait --for delete pods --selector app.kubernetes.io/name=etcd --timeout 300s
}

delete_volume() {
    kubectl delete --wait=false persistentvolumeclaim "data-$1"
    kubectl delete pod "$1"
}

install_and_save() {
    follow page/Install.1
    within 600 follow page/Install.2
    [ "$(kubectl exec etcd-0 -- id -u)" = 65532 ]
    kubectl exec etcd-0 -- grep -q /opt/cairn/cache/classes- /proc/1/maps
    within 60 service_ctl put key saved
    follow 'page/Take a snapshot.1'
    ctl etcd-0 put key later
}

# end_server POD SIGNAL EXIT-CODE
end_server() {
    local container
    container=$(field "$1" '.status.containerStatuses[0].containerID')
    ctr --namespace k8s.io task kill --signal "$2" "${container#*//}"
    kubectl wait pod "$1" --timeout 300s \
        --for "jsonpath={.status.containerStatuses[0].lastState.terminated.exitCode}=$3"
    kubectl wait pod "$1" --timeout 300s --for condition=Ready
}

end_servers() {
    end_server etcd-0 SIGTERM 0
    end_server etcd-1 SIGKILL 137
    check_whole 3 later
}

# A majority starts on empty volumes while the third member is away. Then the volumes come back.
withhold_volumes() {
    local pod
    delete_pods
    for pod in etcd-{0,1}; do mv "$(data_of "$pod")" "unmounted-$pod"; done
    kubectl scale statefulset etcd --replicas 2
    for pod in etcd-{0,1}; do
        within 300 has_logged "$pod" 'join: waiting'
        kubectl wait pod "$pod" --timeout 120s --for 'jsonpath={.status.containerStatuses[0].started}=true'
    done
    for pod in etcd-{0,1}; do [ ! -e "$(data_of "$pod")/member/wal" ]; done
    delete_pods
    for pod in etcd-{0,1}; do
        rm -rf "$(data_of "$pod")"
        mv "unmounted-$pod" "$(data_of "$pod")"
    done
    kubectl apply -f "$MANIFEST"
    check_whole 3 later
}

replace_member() {
    POD=etcd-0 SOUND=etcd-0 fails_with 'set SOUND to another pod' follow 'page/Lost volume.1'
    POD=etcd-0 SOUND=etcd-2 fails_with 'still serves' follow 'page/Lost volume.1'
    sed 's/member remove/& --force/' 'blocks/page/Lost volume.1' >blocks/forced
    POD=etcd-0 SOUND=etcd-2 follow forced
    within 600 has_logged etcd-0 'join: finished'
    check_whole 3 later
}

lose_volume() {
    local before
    before=$(revision)
    delete_volume etcd-2
    within 600 has_logged etcd-2 'repair: finished'
    check_whole 3 later
    [ "$(revision)" -eq "$before" ]
}

lose_quorum() {
    local before pod
    before=$(revision)
    delete_pods
    for pod in etcd-{0,2}; do rm -r "$(data_of "$pod")"; done
    kubectl apply -f "$MANIFEST"
    for pod in etcd-{0,2}; do within 300 has_logged "$pod" 'has no leader'; done
    POD=etcd-1 follow 'runbooks/From what has survived.1' | grep -E " revision: +$before\$"
    delete_volume etcd-2
    POD=etcd-1 OTHERS='etcd-0 etcd-2' follow 'runbooks/From what has survived.2' 'page/Lost quorum and restore.'{1,2}
    check_whole 3 later
    [ "$(revision)" -ge $((before + 1000000000)) ]
}

restore() {
    local before pod steps='runbooks/To a point in time'
    before=$(revision)
    POD=etcd-0 follow "$steps.3"
    for pod in etcd-{0,1,2}; do POD=$pod follow 'page/Lost quorum and restore.3' "$steps.4"; done
    # The runbook has its reader start each member, so the second start must change nothing.
    POD=etcd-0 follow "$steps".{5,5}
    POD=etcd-0 within 300 follow "$steps.6"
    check_whole 3 saved
    [ "$(revision)" -gt "$before" ]
}

# Each of the first pods was created some time after the one above it had become ready.
check_updated_slowly() {
    local ordinal created ready
    for ordinal in 0 1 2; do
        created=$(field "etcd-$ordinal" .metadata.creationTimestamp)
        ready=$(field "etcd-$((ordinal + 1))" '.status.conditions[?(@.type=="Ready")].lastTransitionTime')
        (($(date -d "$created" +%s) - $(date -d "$ready" +%s) >= READY_SECONDS))
    done
}

grow() {
    set_size 5
    follow 'page/Add members.1'
    check_whole 5 saved
    check_updated_slowly
}

shrink() {
    set_size 3
    follow 'page/Remove members.1'
    check_whole 3 saved
}

use_manifest "$CHECKOUT/deploy/kubernetes/etcd.yaml"
install_and_save
while_writing end_servers
withhold_volumes
while_writing replace_member
lose_volume
lose_quorum
restore
while_writing grow
while_writing shrink
# No block of the page is left out.
diff <(grep ^page/ followed | sort -u) <(cd blocks && find page -type f | sort)
