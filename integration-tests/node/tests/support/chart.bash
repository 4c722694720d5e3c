# shellcheck shell=bash
# Steps and checks for the tests of deploy/helm, which follow the commands of its README.

# shellcheck source=integration-tests/node/tests/support/common.bash
. /test/support/common.bash

export CHART=$CHECKOUT/deploy/helm RELEASE=my
NAME=$RELEASE-etcd
scratch=$(mktemp -d)
cp "$KUBECONFIG" "$scratch/kubeconfig"
KUBECONFIG=$scratch/kubeconfig
python3 -B "$CHECKOUT/integration-tests/image/pages.py" "$CHART/README.md" "$scratch/blocks"

# Values for members that share two cores with each other and with Kubernetes.
# shellcheck disable=SC2034 # The tests use it.
SHARED_NODE='extraEnvVars:
  - {name: ETCD_BCRYPT_COST, value: "4"}
  - {name: ETCD_HEARTBEAT_INTERVAL, value: "500"}
  - {name: ETCD_ELECTION_TIMEOUT, value: "2500"}'

# enter NAMESPACE STANDARD: moves to a new namespace with that pod security standard, and to a new directory.
enter() {
    namespace=$1
    kubectl create namespace "$namespace"
    kubectl label namespace "$namespace" "pod-security.kubernetes.io/enforce=$2"
    kubectl config set-context --current --namespace "$namespace"
    within 60 kubectl get serviceaccount default
    mkdir "$scratch/$namespace"
    cd "$scratch/$namespace" || exit
}

# follow BLOCK...: runs blocks of the README, such as "Install.1", in one shell that begins as the README says.
follow() {
    say "following $*"
    timeout 1200 bash -euo pipefail -c 'for block in .1 "${@:2}"; do . "$1/$block"; done' \
        follow "$scratch/blocks/page" "$@" </dev/null
}

# change OPTION...: the function of the README.
change() {
    helm upgrade "$RELEASE" "$CHART" --reset-then-reuse-values "$@" >/dev/null
}

# service_ctl ARGUMENT...: runs etcdctl through the service, as the user in "login".
service_ctl() {
    etcdctl --endpoints "$NAME.$namespace.svc.cluster.local:2379" ${login:+--user "$login"} --dial-timeout 30s \
        --command-timeout 30s "$@"
}

# log_in_as_root SECRET
log_in_as_root() {
    login=root:$(kubectl get secret "$1" --output 'jsonpath={.data.etcd-root-password}' | base64 -d)
}

has_voters() {
    service_ctl member list | lists_only_voters "$1"
}

has_value() {
    [ "$(service_ctl get "$1" --print-value-only)" = "$2" ]
}

await_rollout() {
    kubectl rollout status statefulset "$NAME" --timeout 15m
}

# No container may have crashed or failed a probe.
check_no_restarts() {
    [[ $(kubectl get pods --output 'jsonpath={..restartCount}') != *[1-9]* ]]
}
