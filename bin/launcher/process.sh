# Part of bin/etcd: prints messages, and gives the JVM the signals, locale and name of an etcd process.
# shellcheck shell=sh

say() {
    printf 'etcd: %s\n' "$*" >&2
}

die() {
    say "$*"
    exit 1
}

# Programs read the output of a server as JSON lines.
warn() {
    if [ -t 2 ]; then
        say "$*"
    else
        printf '{"level":"warn","ts":"%s","caller":"bin/etcd","msg":"%s"}\n' \
            "$(date -u +%Y-%m-%dT%H:%M:%S.000000Z)" "$(printf %s "$*" | sed 's/["\]/\\&/g')" >&2
    fi
}

# etcd ignores these signals, and they would end a JVM, which inherits that they are ignored. The numbers are the real-
# time signals of Linux. A system refuses those that it lacks.
ignore_signals() {
    for signal in USR1 USR2 ALRM VTALRM PROF XCPU XFSZ IO PWR; do
        command trap '' "$signal"
    done 2>/dev/null
    signal=34
    while [ "$signal" -le 64 ] && command trap '' "$signal"; do
        signal=$((signal + 1))
    done 2>/dev/null
}

# Refuses the places in which a JVM does not start.
check_directories() {
    case $home in
        *:*) die "a JVM cannot load classes from $home, because the path has a colon; move it" ;;
    esac
    env pwd -P >/dev/null 2>&1 || die "the working directory was deleted; change to another one"
}

# Replaces this shell with the JVM, which gets the arguments.
exec_java() {
    options="$required $tuning -Xlog:disable -Xlog:all=error:stderr"
    # The JVM exits when the heap is full, whoever would catch the error, and says so where the log goes by default.
    [ "$main" != dev.cairn.server.Main ] ||
        options="$options -XX:+ExitOnOutOfMemoryError -XX:+DisplayVMOutputToStderr"
    # On a terminal, the server prints a hint after its start.
    [ ! -t 2 ] || options="$options -Dcairn.terminal=true"
    # The command line overrides these two variables, so the options of this script go before them instead.
    if [ -n "${JAVA_TOOL_OPTIONS:-}${JDK_JAVA_OPTIONS:-}" ]; then
        export JAVA_TOOL_OPTIONS="$options ${JAVA_TOOL_OPTIONS:-}"
        options=''
    fi
    # This variable overrides the command line.
    [ -z "${_JAVA_OPTIONS:-}" ] || _JAVA_OPTIONS="$_JAVA_OPTIONS $enforced"

    # The JVM decodes arguments, variables and file names in the encoding of the locale. etcd always uses UTF-8.
    case $(LC_ALL=C.UTF-8 locale charmap 2>/dev/null) in
        UTF-8 | '') export LC_ALL=C.UTF-8 ;;
    esac
    # etcd handles SIGINT even if it is ignored at the start, as in background processes of a script. A JVM does not,
    # and a shell cannot reset that.
    reset_signal='env --default-signal=INT'
    $reset_signal true 2>/dev/null || reset_signal=''

    # shellcheck disable=SC2086
    set -- "$java_home/bin/java" $options ${cache_option:+"$cache_option"} \
        ${lmdb_option:+"$lmdb_option"} ${jffi_option:+"$jffi_option"} ${library_option:+"$library_option"} \
        ${CAIRN_JAVA_OPTS:-} $enforced -cp "$class_path" "$main" "--started-as=$0" "$@"
    # pidof looks at the first word of the command line. Not every shell can set it. With these options, Bash reads no
    # files.
    for shell in /bin/sh 'bash --norc -p'; do
        # shellcheck disable=SC2016,SC2086
        ! $shell -c 'exec -a true true' 2>/dev/null || exec $reset_signal $shell -c 'exec -a "$0" "$@"' "$0" "$@"
    done
    # shellcheck disable=SC2086
    exec $reset_signal "$@"
}
