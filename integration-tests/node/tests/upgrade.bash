# shellcheck shell=bash
# Goal: a cluster from the manifest before --auto-join takes the current one, and its operator's commands still work.
# Method: the cluster has users, but no peer certificates and no password file, so no member can add itself.

# shellcheck source=integration-tests/node/tests/support/stateful-set.bash
. /test/support/stateful-set.bash

export ETCDCTL_USER=root:secret SOUND=etcd-0

# use_manifest_with_user FILE
use_manifest_with_user() {
    use_manifest "$1"
    sed -i "/^ *env:\$/a\\            - {name: ETCDCTL_USER, value: '$ETCDCTL_USER'}" "$MANIFEST"
}

install_earlier() {
    use_manifest_with_user /test/support/earlier-etcd.yaml
    follow page/Install.1
    within 600 follow page/Install.2
    kubectl create configmap etcd-founded --from-literal=state=existing
    ctl etcd-0 put key earlier
    ctl etcd-0 user add "$ETCDCTL_USER"
    ctl etcd-0 auth enable
}

upgrade() {
    local before
    before=$(ctl etcd-0 member list)
    use_manifest_with_user "$CHECKOUT/deploy/kubernetes/etcd.yaml"
    follow page/Install.1
    check_whole 3 earlier
    [ "$(kubectl get pods --output 'jsonpath={..args}' | grep -o -e --auto-join | wc -l)" -eq 3 ]
    [ "$(ctl etcd-0 member list)" = "$before" ]
}

replace_by_hand() {
    stateful-set etcd-2 etcdutl member remove --force
    kubectl delete --wait=false persistentvolumeclaim data-etcd-2
    kubectl delete pod etcd-2
    within 300 has_logged etcd-2 'join: waiting'
    stateful-set etcd-2 etcdutl member add
    stateful-set etcd-2 etcdutl member promote
    check_whole 3 earlier
}

install_earlier
while_writing upgrade
while_writing replace_by_hand
