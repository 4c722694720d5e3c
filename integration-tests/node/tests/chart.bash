# shellcheck shell=bash
# Goal: the commands of deploy/helm/README.md work, with Helm's releases and with "helm template", in a namespace that
# admits only restricted pods. life.bash covers TLS, backups and restores, and bitnami.bash the move.

# shellcheck source=integration-tests/node/tests/support/chart.bash
. /test/support/chart.bash

roll() {
    change --set resources.limits.memory=512Mi,minReadySeconds=10
    await_rollout
}

test_release() {
    enter release restricted
    follow Install.1 Install.2
    login=''
    fails_with 'user name is empty' service_ctl get greeting
    log_in_as_root "$NAME-root"
    while_writing roll
    check_no_restarts

    say 'the hook stops an upgrade whose members are not those of the cluster, and Helm prints its reason'
    fails_with 'peer URL of none of the members' \
        helm upgrade "$RELEASE" "$CHART" --reset-then-reuse-values --set containerPorts.peer=12380

    say 'a rollback removes the members that an upgrade has added'
    follow 'Grow, shrink and upgrade.1'
    within 120 has_voters 5
    # Without a number, Helm would choose revision 3, which the hook has refused.
    helm rollback "$RELEASE" 2 --wait
    has_voters 3

    say 'two of three volumes are lost'
    kubectl delete --wait=false persistentvolumeclaims "data-$NAME-"{0,2}
    kubectl delete pods "$NAME-"{0,2}
    SURVIVOR=$NAME-1 OTHERS="$NAME-0 $NAME-2" follow 'Lost volume or quorum.'{1,2}
    within 120 has_voters 3
    has_value greeting hello

    follow Uninstall.1 Uninstall.2
    within 60 has_no statefulsets,services,persistentvolumeclaims,jobs,pods
}

has_no() {
    [ -z "$(kubectl get "$1" --output name)" ]
}

has_waiting_member() {
    [[ $(kubectl logs --selector app.kubernetes.io/name=etcd) == *'join: waiting'* ]]
}

test_mistakes() {
    enter mistakes restricted
    login=''
    echo "$SHARED_NODE" >values.yaml
    local install=(helm install "$RELEASE" "$CHART" --values values.yaml --set auth.rbac.create=false)

    say 'a wrong image is corrected'
    "${install[@]}" --set image.tag=wrong >/dev/null
    within 60 kubectl get pods "$NAME-"{0,1,2}
    change --set image.tag= --wait
    within 120 has_voters 3
    follow Uninstall.1 Uninstall.2

    say 'only one of three members fits'
    "${install[@]}" --set podAntiAffinityPreset=hard,auth.peer.secureTransport=true,auth.peer.useAutoTLS=true \
        >/dev/null
    within 120 has_waiting_member
    change --set replicaCount=1 --wait
    within 120 has_voters 1

    say 'users are turned on, and that is rolled back'
    change --set auth.rbac.create=true,auth.rbac.rootPassword=secret --wait
    helm rollback "$RELEASE" 2 --wait
    login=root:secret within 60 has_voters 1
    follow Uninstall.1 Uninstall.2
}

# apply COUNT
apply() {
    cat >values.yaml <<END
replicaCount: $1
auth:
  rbac: {rootPassword: secret}
  peer: {secureTransport: true, useAutoTLS: true}
resources: {limits: {memory: 512Mi}}
minReadySeconds: 0
$SHARED_NODE
END
    follow 'With helm template.1'
    within 120 has_voters "$1"
}

test_template() {
    local pod
    enter template restricted
    login=root:secret
    apply 3
    service_ctl put greeting hello
    pod=$(kubectl get pod "$NAME-0" --output 'jsonpath={.metadata.uid}')
    apply 1
    has_value greeting hello
    [ "$(kubectl get pod "$NAME-0" --output 'jsonpath={.metadata.uid}')" = "$pod" ]
    kubectl delete namespace template
}

for part in ${TEST_PARTS:-release mistakes template}; do "test_$part"; done
