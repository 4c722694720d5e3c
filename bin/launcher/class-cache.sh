# Part of bin/etcd: finds and creates the class cache. Most of the JVM's start time is class loading, which the cache
# saves. One cache serves all heap sizes, profiles and flags, and also etcdutl.
# shellcheck shell=sh

# A cache contains code. It is used only if no one except root and this user can write to its directory.
is_private() {
    # shellcheck disable=SC2046
    set -- $(LC_ALL=C ls -ldn "$1/." 2>/dev/null)
    case ${1:-} in
        d????w* | d???????w* | '') return 1 ;;
    esac
    [ "$3" -eq 0 ] || [ "$3" -eq "$(id -u)" ]
}

# Prints what a cache holds for, and nothing else that a copy of the distribution could change.
cache_inputs() (
    set +f
    real_home=$(CDPATH='' cd -P -- "$java_home" && pwd)
    printf '%s\n' "${real_home#"$dist"/}" "$java_full" "$required"
    # The JVM refuses the cache of another build of its version, and that of a runtime with other modules.
    JAVA_TOOL_OPTIONS='' JDK_JAVA_OPTIONS='' _JAVA_OPTIONS='' "$java_home/bin/java" -Xinternalversion 2>/dev/null
    wc -c 2>/dev/null <"$java_home/lib/modules"
    # The JVM compares only size and time, and all builds have the same time. The end of a jar has the checksums of its
    # entries.
    stat -L -c '%s %Y' "$dist"/lib/*.jar 2>/dev/null || stat -L -f '%z %m' "$dist"/lib/*.jar
    tail -q -c 4194304 "$dist"/lib/*.jar
)

# Prints the checksum of a cache, which is the last part of its name.
checksum() {
    cksum <"$1" | { read -r sum _ && echo "$sum"; }
}

# Sets "archive" to the readable and undamaged cache for this start in a directory, and fails if it has none. The JVM
# does not check a cache, so it may crash or compute wrong results with a damaged one.
find_archive() {
    archive=$(
        set +f
        for file in "$1/$cache_name"-*[0-9]; do
            [ -f "$file" ] && [ "${file##*-}" = "$(checksum "$file" 2>/dev/null)" ] && echo "$file" && break
        done
    )
    [ -n "$archive" ]
}

# Whether a directory has a cache for this start, damaged or not.
has_archive() (
    set +f
    set -- "$1/$cache_name"-*[0-9]
    [ -f "$1" ]
)

# Prints why the caches in a directory are not used. Fails if it has none.
why_unused() (
    set +f
    if [ -d "$1" ] && [ ! -x "$1" ]; then
        echo "this user cannot open $1"
        return
    fi
    for other in "$1/$cache_name"-*[0-9] "$1/classes-$java_version"-*[0-9] "$1"/classes-*[0-9] ''; do
        [ ! -f "$other" ] || break
    done
    [ -n "$other" ] || return 1
    if ! is_private "$1"; then
        echo "others can write to $1"
        return
    fi
    case ${other##*/} in
        "$cache_name"-*)
            if [ -r "$other" ]; then echo "$other is damaged"; else echo "this user cannot read $other"; fi
            ;;
        "classes-$java_version"-*)
            echo "$other was made with another JDK, or $dist/lib/cairn.jar has changed its contents, time or path"
            ;;
        *) echo "$other was not made with Java $java_version" ;;
    esac
)

# Prints the setting of this start with which the JVM would refuse any cache. Its own errors do not say why.
conflict() {
    [ -z "${CAIRN_PREPARE:-}" ] || return 0
    [ -z "$monitored" ] || { echo "$monitored" && return; }
    for option in $user_options; do
        case $option in
            -XX:+UseZGC | -XX:-UseCompressedOops | -Xbootclasspath* | --add-* | --limit-modules* | --patch-module*)
                echo "${option%%=*}"
                return
                ;;
        esac
    done
    [ "${heap:-0}" -lt 32768 ] || echo 'a heap of 32 GiB or more'
}

# A tool says nothing, because scripts read its output, and it often runs as another user than the server.
warn_of_cache() {
    [ "$task" != serve ] || warn "not using a class cache: $1"
}

# Sets "archive" to the cache in the distribution or in the directory of this user, and "cache" to its directory. If
# there is none, it fails, and "cache" is the place for a new one. Without such a place, "cache" is empty.
find_cache() {
    key=$(cache_inputs | cksum)
    cache_name=classes-$java_version-${key%% *}
    own=${CAIRN_CACHE:-}
    if [ -z "$own" ] && [ -w "$dist" ]; then
        own=$dist/cache
    elif [ -z "$own" ] && [ -n "${XDG_CACHE_HOME:-${HOME:-}}" ]; then
        own=${XDG_CACHE_HOME:-$HOME/.cache}/cairn
    fi
    unusable=''
    case $own in
        *:*) unusable=$own own='' ;;
    esac
    reason=$(conflict)
    for cache in "$dist/cache" ${own:+"$own"}; do
        is_private "$cache" || continue
        if [ -z "$reason" ]; then
            ! find_archive "$cache" || return 0
        elif has_archive "$cache"; then
            warn_of_cache "it does not work with $reason"
            cache=''
            return 1
        fi
    done
    if [ -n "$unusable" ]; then
        reason="the JVM does not accept the colon in $unusable"
    elif [ -n "${CAIRN_CACHE:-}" ] && [ -d "$own" ] && ! is_private "$own"; then
        reason="others can write to $own" own=''
    else
        reason=$({ [ -n "$own" ] && why_unused "$own"; } || why_unused "$dist/cache")
    fi
    [ ! -d "$own" ] || [ -w "$own" ] || own=''
    cache=$own
    case ${CAIRN_PREPARE:-} in
        yes)
            [ -n "$cache" ] ||
                die "failed to create the class cache: CAIRN_CACHE must be private and writable, without a colon"
            ;;
        background) ;;
        *) [ -z "$reason" ] || warn_of_cache "$reason" ;;
    esac
    return 1
}

# Runs a JVM without the variables of the server. It is in the background so that a signal interrupts the wait.
run_training() {
    # shellcheck disable=SC2086
    env -i PATH="$PATH" HOME="${HOME:-/}" "$java_home/bin/java" $required $enforced -XX:+UseSerialGC -Xms48m -Xmx256m \
        ${lmdb_option:+"$lmdb_option"} ${jffi_option:+"$jffi_option"} ${library_option:+"$library_option"} \
        -Xlog:disable -Xlog:all=error -cp "$class_path" "$@" >>"$work/out" 2>&1 </dev/null 3<&- 9<&- &
    trainer=$!
    wait "$trainer"
    set -- "$?"
    trainer=''
    return "$1"
}

record_cache() {
    # In one step, the first JVM would start the second and stay in memory. Machine code is left out, because an image
    # runs on other processors than the one that built it.
    # The run collects no profiles, and compiles only what it calls often: see docs/internals/decisions/0035-warm-up.md.
    run_training -XX:TieredStopAtLevel=2 -XX:Tier3InvocationThreshold=500 -XX:Tier3MinInvocationThreshold=250 \
        -XX:Tier3CompileThreshold=5000 \
        -XX:AOTMode=record -XX:AOTConfiguration="$work/record" dev.cairn.training.TrainingRun "$work" &&
        run_training -XX:AOTMode=create -XX:AOTConfiguration="$work/record" -XX:AOTCacheOutput="$work/cache" \
            -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching
}

end_training() {
    trap '' INT TERM HUP PIPE
    # shellcheck disable=SC2086
    kill -9 $trainer $guard 2>/dev/null
    wait 2>/dev/null
    rm -rf "$work"
}

# Creates the cache that "find_cache" did not find. With CAIRN_PREPARE=background, the caller is a running server,
# which holds the other end of standard input until it ends. A failure ends the script with status 1.
make_cache() {
    # A default directory to which others can write is replaced by an empty one.
    [ -n "${CAIRN_CACHE:-}" ] || [ ! -d "$cache" ] || is_private "$cache" || rm -rf "$cache"
    (umask 022 && mkdir -p "$cache") 2>/dev/null
    is_private "$cache" || die "failed to create the class cache: cannot create $cache; set CAIRN_CACHE"
    if command -v flock >/dev/null; then
        exec 9<"$cache"
        # One process at a time. Servers leave the work to the first.
        if [ "$CAIRN_PREPARE" = yes ]; then flock 9; else flock -n -E 75 9; fi
        case $? in
            0) rm -rf "$cache"/training.* ;;
            75) return 0 ;;
        esac
    fi
    ! find_archive "$cache" || return 0
    failure=$cache/$cache_name.failed
    # After a failure, servers wait an hour.
    [ "$CAIRN_PREPARE" = yes ] || [ -z "$(find "$failure" -mmin -60 2>/dev/null)" ] || return 0

    work=$cache/training.$$ trainer='' guard=''
    trap end_training EXIT
    trap 'exit 130' INT
    trap 'exit 143' TERM HUP PIPE
    mkdir "$work" || die "failed to create the class cache"
    if [ "$CAIRN_PREPARE" = background ]; then
        exec 3<&0
        (
            read -r _ <&3
            kill "$$"
        ) >/dev/null 2>&1 9<&- &
        guard=$!
        # If memory runs out, Linux kills these processes before any other.
        { echo 1000 >/proc/self/oom_score_adj; } 2>/dev/null
    fi
    if record_cache && [ -s "$work/cache" ]; then
        # All users of this distribution can read the cache, regardless of the umask. The rename leaves no partial one.
        sync "$work/cache" 2>/dev/null
        rm -f "$cache/$cache_name"-* "$failure"
        archive=$cache/$cache_name-$(checksum "$work/cache")
        chmod 444 "$work/cache" && mv -f "$work/cache" "$archive" && say "created the class cache $archive"
        reason=$(grep '^the training cluster failed' "$work/out") &&
            say "$reason; members warm up more slowly until you delete this cache and create it again"
        # Keeps the four newest caches, for other releases and JDKs. Running servers keep theirs open.
        # shellcheck disable=SC2012
        ls -t "$cache"/classes-* | tail -n +5 | while IFS= read -r old; do rm -f -- "$old"; done
    else
        say "failed to create the class cache (exit status $?); the end of $failure follows"
        mv -f "$work/out" "$failure"
        # The file is lost with a failed build of an image. A server logs 4 KiB of this script's output.
        tail -c 3000 "$failure" >&2
        exit 1
    fi
}

# Creates the cache and exits, if CAIRN_PREPARE says so.
prepare_if_asked() {
    case ${CAIRN_PREPARE:-} in
        yes | background)
            # Under the name of this script, it would be taken for a server.
            { printf class-cache >/proc/self/comm; } 2>/dev/null
            [ "${CAIRN_CACHE:-}" = off ] || find_cache || [ -z "$cache" ] || make_cache
            exit 0
            ;;
        '' | no) ;;
        *) warn "ignoring CAIRN_PREPARE=$CAIRN_PREPARE; the value that creates the class cache is yes" ;;
    esac
}

# Sets "cache_option" for this start, and "archive" if it has a cache.
choose_cache() {
    cache_option='' archive=''
    if [ "${CAIRN_CACHE:-}" = off ]; then
        :
    elif find_cache; then
        cache_option=-XX:AOTCache=$archive
        # A cache that is not relocated stays in the page cache. Newer JDKs may not know the option.
        [ "$java_version" -gt 25 ] || tuning="$tuning -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0"
    elif [ "$task" = serve ] && [ -n "$cache" ] && [ "$((memory - heap))" -ge 590 ]; then
        # The server creates the cache once it serves. That takes a second JVM, for which there is room.
        cache_option=-Dcairn.cache.script=$home/bin/etcd
    fi
}
