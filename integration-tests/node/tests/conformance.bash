# shellcheck shell=bash
# Goal: Kubernetes' conformance tests of the API machinery and the apps pass while its store loses members.
# Method: the store has three members. While the tests run, its leader is killed, and then each member is restarted.
# A test may run a second time only if the kill has interrupted one of its writes.
# Needs "install --e2e" and NODE_STORE_MEMBERS=3. TEST_FOCUS=REGEX selects other tests, which may end before the faults.

FOCUS='\[sig-(api-machinery|apps)\].*\[Conformance\]'
# The image of the sample API server is not built, and the tests of a job's failure policy need privileged pods.
SKIP='\[Serial\]|Sample API Server|Job should allow to use (a|the) pod failure policy'
SELECTED=135
# The faults are this many writes apart, so that they meet different tests.
FAULT_REVISIONS=500

# add_image NAME CONFIGURATION
add_image() {
    archive /tmp/box "localhost/$1" "{\"Env\":[\"PATH=/bin\"],$2}" | import_image -
}

# No registry is in reach, so BusyBox stands in for the web servers. Their images must differ for the rolling updates.
add_images() {
    local name pages=/usr/local/apache2/htdocs
    install -D /tools/debian/bin/busybox /tmp/box/bin/busybox
    install /tmp/pause/pause /tmp/box
    install -d -m 1777 /tmp/box/tmp "/tmp/box$pages"
    chroot /tmp/box /bin/busybox --install -s /bin
    echo served >"/tmp/box$pages/index.html"
    add_image pause:3.10.1 '"Entrypoint":["/pause","-P"]'
    add_image busybox:1.37.0-1 '"Cmd":["sh"]'
    for name in httpd:2.4.3{8,9}-4 nginx:1.1{4,5}-4; do
        add_image "$name" '"Labels":{"name":"'"$name"'"},"Cmd":["/pause","--","httpd","-f","-h","'$pages'"]'
    done
    install /tools/e2e/agnhost /tmp/box
    add_image agnhost:2.56 '"Entrypoint":["/agnhost"],"Cmd":["pause"]'
    export KUBE_TEST_REPO_LIST=/tmp/registries.yaml
    printf '%sRegistry: localhost\n' gcAuthenticated promoterE2e buildImage invalid gcEtcd gc sigStorage private \
        dockerLibrary cloudProviderGcp >$KUBE_TEST_REPO_LIST
}

# metric MEMBER NAME
metric() {
    curl --fail --silent --max-time 30 "http://127.0.0.1$1:2381/metrics" |
        awk -v name="$2" '$1 == name { printf "%d\n", $2 }'
}

find_leader() {
    for leader in "${STORE_MEMBERS[@]}"; do
        [ "$(metric "$leader" etcd_server_is_leader)" != 1 ] || return 0
    done
    return 1
}

tests_run() {
    [ -e "/proc/$tests" ]
}

# has_reached MEMBER REVISION
has_reached() {
    ! tests_run || [ "$(metric "$1" etcd_debugging_mvcc_current_revision)" -ge "$2" ]
}

# await_writes MEMBER COUNT
await_writes() {
    within 900 has_reached "$1" $(($(metric "$1" etcd_debugging_mvcc_current_revision) + $2))
}

# restart MEMBER SIGNAL EXIT-STATUS: the others must take writes before the member returns.
restart() {
    local status=0
    say "$(date -u +%T) SIG$2 to member $1"
    stop_store_member "$1" "$2" || status=$?
    [ "$status" -eq "$3" ]
    await_writes $(($1 % 3 + 1)) 50
    start_store_member "$1"
    await_store_member "$1"
}

have_equal_hashes() {
    local pki=/etc/kubernetes/pki/etcd
    etcdctl --endpoints "$(store_urls 2379)" --cacert $pki/ca.crt --cert $pki/healthcheck-client.crt \
        --key $pki/healthcheck-client.key --command-timeout 60s endpoint hashkv \
        --rev "$(metric 1 etcd_debugging_mvcc_current_revision)" >/var/log/hashes.log &&
        [ "$(cut -d, -f2 /var/log/hashes.log | uniq -c | awk '{ print $1 }')" = 3 ]
}

[ "${#STORE_MEMBERS[@]}" -eq 3 ]
add_images
cd /tmp || exit
# Ginkgo's interceptor would lose the last output of a process that crashes.
daemon /tools/e2e/ginkgo --procs 6 --no-color --silence-skips --fail-on-empty --timeout 60m \
    --flake-attempts 2 --output-dir /var/log --json-report ginkgo.json --output-interceptor-mode none \
    --focus "${TEST_FOCUS:-$FOCUS}" --skip "$SKIP" /tools/e2e/e2e.test -- --provider skeleton \
    --kubeconfig "$KUBECONFIG" --disable-log-dump --dump-logs-on-failure=false --report-dir /var/log/e2e
tests=$!

await_writes 1 $FAULT_REVISIONS
within 60 find_leader
killed=$EPOCHSECONDS
restart "$leader" KILL 137
returned=$EPOCHSECONDS
for member in "${STORE_MEMBERS[@]}"; do
    await_writes "$member" $FAULT_REVISIONS
    restart "$member" TERM 0
done
say "the faults are over"
[ -n "${TEST_FOCUS:-}" ] || tests_run

wait "$tests" || { tail -n 40 /var/log/ginkgo.log && false; }
grep -E "^SUCCESS! -- " /var/log/ginkgo.log
[ -n "${TEST_FOCUS:-}" ] || grep -q "^SUCCESS! -- $SELECTED Passed" /var/log/ginkgo.log
python3 /test/support/repeated_tests.py /var/log/ginkgo.json "$killed" "$returned"
within 120 have_equal_hashes
