# shellcheck shell=bash
# Steps and checks for the tests of deploy/kubernetes. Moves to a new directory, and to a new namespace that has the
# strictest pod security standard.

# shellcheck source=integration-tests/node/tests/support/common.bash
. /test/support/common.bash

cd "$(mktemp -d)" || exit
export MANIFEST=$PWD/etcd.yaml PATH=$CHECKOUT/deploy/kubernetes:$PATH
namespace=$(basename "$SCRIPT" .bash)
cp "$KUBECONFIG" kubeconfig
KUBECONFIG=$PWD/kubeconfig
kubectl create namespace "$namespace"
kubectl label namespace "$namespace" pod-security.kubernetes.io/enforce=restricted
kubectl config set-context --current --namespace "$namespace"
python3 -B "$CHECKOUT/integration-tests/image/pages.py" "$CHECKOUT/deploy/kubernetes/README.md" blocks

# The manifest's 30 s would add minutes to each rolling update.
READY_SECONDS=5

# --- The manifest and the page

# use_manifest FILE: all members must fit on one small node.
use_manifest() {
    sed -e "s/minReadySeconds: 30/minReadySeconds: $READY_SECONDS/" -e 's/cpu: 350m/cpu: 200m/' "$1" >"$MANIFEST"
}

# set_size COUNT: edits the manifest as the page says.
set_size() {
    local members
    members=$(seq 0 $(($1 - 1)) | sed 's#.*#etcd-&=http://etcd-&.etcd.$(POD_NAMESPACE).svc:2380#' | paste -sd,)
    sed -i -e "s/replicas: .*/replicas: $1/" -e "s#--initial-cluster=.*#--initial-cluster=$members#" "$MANIFEST"
}

# follow BLOCK...: runs blocks of commands, such as "page/Install.1", in a shell that begins as the page says.
follow() {
    say "following $*" >&2
    printf '%s\n' page/.1 "$@" >>followed
    timeout 900 bash -euc 'for block; do . "blocks/$block"; done' follow page/.1 "$@" </dev/null
}

# --- Members

# ctl POD ARGUMENT...
ctl() {
    kubectl exec "$1" -- etcdctl --dial-timeout=30s --command-timeout=30s "${@:2}"
}

revision() {
    ctl etcd-0 get key --write-out fields | sed -n 's/^"Revision" : //p'
}

has_logged() {
    kubectl logs "$1" | grep -F "$2"
}

has_voters() {
    ctl etcd-0 member list | lists_only_voters "$1"
}

# check_whole COUNT VALUE: the cluster has so many healthy voters and no other member, and each has that value of "key".
check_whole() {
    local ordinal
    within 600 has_voters "$1"
    timeout 900 kubectl rollout status statefulset etcd >/dev/null
    # The name server keeps the address of an earlier pod for 30 s.
    within 120 ctl etcd-0 endpoint health --cluster
    for ((ordinal = 0; ordinal < $1; ordinal++)); do
        [ "$(ctl "etcd-$ordinal" get key --print-value-only)" = "$2" ]
    done
    say "$1 voters have \"$2\"; restarts: $(kubectl get pods --output 'jsonpath={..restartCount}')"
}

# --- A client of the service

service_ctl() {
    etcdctl --endpoints "etcd-client.$namespace.svc.cluster.local:2379" "$@"
}
