# shellcheck shell=bash
# Functions for the start of the node, and for its tests.

say() {
    echo "[$SECONDS s] $*"
}

# within SECONDS COMMAND...: repeats the command until it succeeds. Shows its output only if it never does.
within() {
    local deadline=$((SECONDS + $1)) output=/tmp/attempt.$BASHPID
    until "${@:2}" >"$output" 2>&1; do
        if ((SECONDS >= deadline)); then
            say "not within $1 s: ${*:2}"
            tail -n 5 "$output"
            return 1
        fi
        sleep 2
    done
}

# daemon PROGRAM ARGUMENT...: runs the program until the node ends, with its log in /var/log.
daemon() {
    "$@" >"/var/log/${1##*/}.log" 2>&1 &
}
