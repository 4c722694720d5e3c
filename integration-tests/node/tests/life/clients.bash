# shellcheck shell=bash
# The two clients, which are processes of the node and know only the service's name, and their histories. The Java
# package dev.cairn.it.life describes both.

JAVA=(/opt/java/bin/java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx256m --enable-native-access=ALL-UNNAMED
    --sun-misc-unsafe-memory-access=allow -cp "$TEST_CLASS_PATH")

# The uptime is the clients' monotonic clock, in hundredths of a second.
monotonic_nanos() {
    local uptime
    read -r uptime _ </proc/uptime
    echo "${uptime/./}0000000"
}

record() {
    echo "$@" >>"$histories/script"
}

# start_clients NAME: the histories go to a directory of this name.
start_clients() {
    histories=$RECORDS/$1
    mkdir "$histories"
    as_root etcdctl role add life
    as_root etcdctl role grant-permission life --prefix readwrite /life/
    as_root etcdctl user add life:secret-of-life
    as_root etcdctl user grant-role life life
    local login=(env "ETCDCTL_ENDPOINTS=$SERVICE" ETCDCTL_USER=life ETCDCTL_PASSWORD=secret-of-life)
    "${login[@]}" "$TEST_PROGRAMS/lifeclient" "$histories/stop" >"$histories/go" 2>"$histories/go.log" &
    clients=("$!")
    "${login[@]}" "${JAVA[@]}" dev.cairn.it.life.LifeClient "$histories/stop" \
        >"$histories/java" 2>"$histories/java.log" &
    clients+=("$!")
    within 200 grep --quiet ^write "$histories/java"
    await_clients
}

# has_worked CLIENT LINES: whether the client has done each kind of work after so many lines of its history.
has_worked() {
    local kind
    for kind in write read event view hold; do
        grep --quiet "^$kind " < <(tail -n "+$(($2 + 1))" "$histories/$1") || { echo "no $kind" && return 1; }
    done
}

await_clients() {
    local client
    for client in go java; do
        within 200 has_worked "$client" "$(wc -l <"$histories/$client")"
    done
}

list_stored_writes() {
    as_root etcdctl get --prefix /life/log/ --write-out json |
        jq --raw-output '.kvs | sort_by(.mod_revision)[] | "\(.value | @base64d)@\(.mod_revision)"' >"$histories/stored"
}

stop_clients() {
    local client last
    touch "$histories/stop"
    for client in go java; do within 60 grep --quiet ^stopped "$histories/$client"; done
    within 120 list_stored_writes
    record stored "$(paste -sd ' ' "$histories/stored")"
    last=$(tail -n 1 "$histories/stored")
    for client in go java; do
        within 60 grep --quiet "^event $last" "$histories/$client"
        within 60 grep --quiet "^view .* $last" "$histories/$client"
    done
    kill "${clients[@]}"
    wait "${clients[@]}" || true
}

check_histories() {
    say "the histories of ${histories##*/}:"
    "${JAVA[@]}" dev.cairn.it.life.Report "$histories"/{script,go,java} | tee "$histories/report"
}

# Takes the first acknowledged write out of the store's listing. CheckerTest doctors histories in all other ways.
check_doctored_histories() {
    local write
    write=$(awk '$1 == "write" { print $4; exit }' "$histories/go")
    sed -E "/^stored /s/ $write( |$)/\1/" "$histories/script" >/tmp/doctored
    "${JAVA[@]}" dev.cairn.it.life.Report /tmp/doctored "$histories"/{go,java} >/tmp/doctored.report || true
    grep --line-regexp "$write is lost" /tmp/doctored.report >/dev/null
    say "the checker rejects a doctored history: $write is lost"
}
