# shellcheck shell=bash
# What the tests of the chart and of the manifest share. Both define service_ctl, which runs etcdctl through the service.

# fails_with TEXT COMMAND...
fails_with() {
    local output
    ! output=$("${@:2}" 2>&1) || return 1
    grep -F "$1" <<<"$output"
}

# lists_only_voters COUNT: reads the output of "etcdctl member list".
lists_only_voters() {
    awk -v count="$1" '/, started, .*false$/ { n++ } END { exit n != count || NR != count }'
}

write_until_stopped() {
    local key
    until [ -e stop ]; do
        key=written/$EPOCHREALTIME
        if service_ctl put "$key" value; then echo "$key" >>acknowledged; fi
        sleep 0.5
    done
}

# while_writing COMMAND...: runs a client of the service meanwhile, and checks that its acknowledged writes are there.
while_writing() {
    local writer
    rm -f stop acknowledged
    write_until_stopped >writer.log 2>&1 &
    writer=$!
    within 120 test -s acknowledged
    "$@"
    touch stop
    wait "$writer"
    say "$(wc -l <acknowledged) writes were acknowledged, and $(grep -c ^Error writer.log) failed"
    grep ^Error writer.log | sort | uniq -c || true
    service_ctl --command-timeout=30s get written/ --prefix --keys-only | sort >stored
    [ -z "$(sort acknowledged | comm -23 - stored)" ]
}
