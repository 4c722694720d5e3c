# shellcheck shell=bash
# Goal: the runbook in deploy/helm/README.md moves Bitnami's charts 8 and 12 to ours, while the cluster serves.
# Method: Bitnami's charts and images are not in reach, so support/bitnami lays the real etcd out as they do.
# TEST_ETCD_RELEASES, which NODE_SHARE must include, names the directory of "oracle/releases/build DIRECTORY v35 v36".

# shellcheck source=integration-tests/node/tests/support/chart.bash
. /test/support/chart.bash

# install_bitnami GENERATION ETCD-RELEASE: --server-side=false makes a release as Helm 3 does.
install_bitnami() {
    local root=$scratch/image-$2
    install -D -t "$root/bin" /tools/debian/bin/busybox /opt/bin/etcdctl "${TEST_ETCD_RELEASES:?}/$2/etcd"
    install -d -m 1777 "$root/tmp"
    chroot "$root" /bin/busybox --install -s /bin
    archive "$root" "localhost/etcd:$2" '{"Env":["PATH=/bin"]}' | import_image -
    helm install "$RELEASE" /test/support/bitnami --set "generation=$1,image=localhost/etcd:$2" --server-side=false \
        --values - <<<"$SHARED_NODE"
    await_rollout
    log_in_as_root "$NAME"
    within 60 service_ctl user add "$login"
    service_ctl user grant-role root root
    service_ctl auth enable
}

fill() {
    service_ctl role add app
    service_ctl role grant-permission app readwrite /app/ --prefix
    service_ctl user add app:secret
    service_ctl user grant-role app app
    service_ctl put /app/key old
    service_ctl put /app/key new
    lease=$(service_ctl lease grant 7200 | cut -d' ' -f2)
    service_ctl put /app/leased value --lease "$lease"
}

# Values, revisions and leases of the keys, and the first value of one.
stored() {
    service_ctl get /app/ --prefix --write-out fields | sed -n '/^"Key"/,$p'
    service_ctl get /app/key --rev 2 --print-value-only
}

member_ids() {
    service_ctl member list | cut -d, -f1,3,4
}

# move GENERATION ETCD-RELEASE
move() {
    local page="Move from Bitnami's chart" data ids
    enter "bitnami-$1" baseline
    install_bitnami "$@"
    fill
    data=$(stored)
    if [ "$1" = 8 ]; then follow "$page".{1,2}; else follow "$page.1"; fi
    [ -s before-move.db ]
    ids=$(member_ids)

    follow "$page.3"
    echo "$SHARED_NODE" >>values.yaml
    while_writing follow "$page".{4,5}

    [[ $(kubectl get pods --output 'jsonpath={.items[*].spec.containers[*].image}') != *localhost/etcd:* ]]
    check_no_restarts
    [ "$(member_ids)" = "$ids" ]
    [ "$(stored)" = "$data" ]
    service_ctl lease timetolive "$lease" --keys | grep -F /app/leased
    login=app:secret service_ctl put /app/key moved
    login=app:secret fails_with 'permission denied' service_ctl put /other value

    say 'the moved cluster repairs a lost volume'
    kubectl delete --wait=false persistentvolumeclaim "data-$NAME-0"
    kubectl delete pod "$NAME-0"
    within 600 kubectl wait --for condition=Ready "pod/$NAME-0"
    within 120 has_voters 3

    follow Uninstall.1 Uninstall.2
    [ -z "$(kubectl get persistentvolumeclaims --output name)" ]
}

for generation in ${TEST_PARTS:-8 12}; do
    case $generation in
        8) move 8 v35 ;;
        12) move 12 v36 ;;
    esac
done
