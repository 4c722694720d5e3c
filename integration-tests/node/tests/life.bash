# shellcheck shell=bash source-path=SCRIPTDIR
# The steps of one life of the Helm chart. Start it with integration-tests/node/life, which describes them.

RECORDS=/var/log/life
SERVICE=https://life-etcd.default.svc.cluster.local:2379
DOMAIN=life-etcd-headless.default.svc.cluster.local
PODS=app.kubernetes.io/name=etcd
ROOT_PASSWORD=secret-of-root
SESSION_TTL=10

. "${SCRIPT%/*}/life/bucket.bash"
. "${SCRIPT%/*}/life/certificates.bash"
. "${SCRIPT%/*}/life/clients.bash"
. "${SCRIPT%/*}/life/members.bash"

# The values of a restore stay set, as they do in a repository of deployments.
size=0 restore_values=()

deploy() {
    helm "$1" life deploy/helm --values /test/life/values.yaml --set "replicaCount=$size" \
        --set-literal "auth.rbac.rootPassword=$ROOT_PASSWORD" --set-literal "backup.url=$BACKUPS" \
        "${restore_values[@]}" --wait --timeout 10m "${@:2}" >>"$RECORDS/helm.log"
}

uninstall() {
    helm uninstall life --wait --timeout 5m >>"$RECORDS/helm.log"
    within 200 has_no_pods
}

step_install() {
    size=$1
    deploy install
    await_members
    start_clients cairn
}

step_resize() {
    local before
    before=$(pod_id 0)
    size=$1
    deploy upgrade
    [ "$(pod_id 0)" = "$before" ]
}

step_evict() {
    local member before=()
    for member in $(members); do before+=("$(pod_id "$member")"); done
    for member in $(members); do
        within 300 evict "$member"
        within 120 is_replaced "$member" "${before[member]}"
    done
}

step_lose_volume() {
    local member volume
    member=$(leader)
    volume=$(volume_of "$member")
    kubectl delete persistentvolumeclaim "data-life-etcd-$member" --wait=false
    kubectl delete pod "life-etcd-$member"
    await_members
    [ "$(volume_of "$member")" != "$volume" ]
}

# The kubelet updates the mounted secrets within about a minute. No pod may restart for that.
step_renew() {
    local member before
    before=$(pod_id 0)
    issue_certificates
    for member in $(members); do
        within 200 serves_certificate "life-etcd-$member.$DOMAIN:2379" client
        within 200 serves_certificate "life-etcd-$member.$DOMAIN:2380" peer
    done
    [ "$(pod_id 0)" = "$before" ]
}

# The clients write on after the point, and the bucket gets those writes too. Claims beyond the current size are kept.
step_restore() {
    local earliest time latest point member
    earliest=$(revision)
    within 120 has_backup_of "$earliest"
    time=$(date --utc +%FT%T.%3NZ)
    latest=$(revision)
    await_clients
    within 120 has_backup_of "$(revision)"
    point=$(revision_in_backups_at "$time")
    say "restoring $time, which is revision $point; it must be from $earliest to $latest"
    ((earliest <= point && point <= latest))
    record restore "$point"

    uninstall
    for member in $(members); do kubectl delete persistentvolumeclaim "data-life-etcd-$member"; done
    # The runbook demands this pause, so that the last holder of a lock learns of its loss.
    sleep "$SESSION_TTL"
    restore_values=()
    deploy install --wait=hookOnly
    within 200 awaits_restore
    restore_values=(--set-literal "restore.source=$BACKUPS" --set-literal "restore.toTime=$time")
    deploy upgrade
}

awaits_restore() {
    [[ $(kubectl logs life-etcd-0) == *'has backups of this cluster'* ]]
}

step_reinstall() {
    uninstall
    deploy install
}

check_health() {
    local now
    now=$(revision)
    has_no_restarts
    # The doctor remembers an incident for a minute, so a longer wait would hide a false alarm.
    within 30 is_doctor_green
    within 120 verify_backups "$now"
}

# run_step NAME[=N]: the step lasts until all members serve and both clients work again.
run_step() {
    local name=${1%=*} begin
    begin=$(monotonic_nanos)
    say "begins: $1; load average $(cut -d ' ' -f 1-3 /proc/loadavg)"
    "step_${name//-/_}" "${1#*=}"
    await_members
    await_clients
    record step "$begin" "$(monotonic_nanos)" "$1"
}

# The real etcd gets the names, and so the certificates, of the chart's members.
compare_with_etcd() {
    size=$1
    install -D "$TEST_PROGRAMS/etcd" /tmp/etcd/etcd
    archive /tmp/etcd localhost/real-etcd:1 '{"Entrypoint":["/etcd"]}' | import_image -
    kubectl create configmap life-etcd-members --from-literal "ETCD_INITIAL_CLUSTER=$(
        members | sed "s#.*#life-etcd-&=https://life-etcd-&.$DOMAIN:2380#" | paste -sd,)"
    sed "s/replicas: .*/replicas: $size/" /test/life/etcd.yaml | kubectl create -f -
    await_members
    within 120 as_root etcdctl endpoint health
    as_root etcdctl user add "root:$ROOT_PASSWORD"
    as_root etcdctl user grant-role root root
    as_root etcdctl auth enable
    start_clients etcd
    run_step evict
    stop_clients
    check_histories
}

end_life() {
    stop_clients
    check_histories
    check_doctored_histories
}

rm -rf "$RECORDS"
mkdir -p "$RECORDS"
keep_pod_logs &
kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
create_authority
issue_certificates
start_bucket

for step in $TEST_STEPS; do
    [[ $step != etcd=* ]] || break
    run_step "$step"
    check_health
    say "healthy after $step"
done
((size == 0)) || end_life
if [[ $step == etcd=* ]]; then
    ((size == 0)) || uninstall
    kubectl delete persistentvolumeclaims --all
    compare_with_etcd "${step#*=}"
fi
