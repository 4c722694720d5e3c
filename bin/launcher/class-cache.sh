# Part of bin/etcd: finds and creates the class cache. Most of the JVM's start time is class loading, which the cache
# saves. One cache serves all heap sizes, profiles and flags.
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

# Sets "archive" to the cache in the distribution or in the directory of this user, and "cache" to its directory. If
# there is none, it fails, and they name the place for a new one. Without such a place, "cache" is empty.
find_cache() {
    # The checksum keeps outdated caches from being used. The JVM validates the cache as well.
    key=$({
        printf '%s\n' "$java_home" "$java_full" "$required"
        ls -ln --full-time "$dist/lib" 2>/dev/null || ls -lnT "$dist/lib"
    } | cksum)
    own=${CAIRN_CACHE:-}
    if [ -z "$own" ] && [ -w "$dist" ]; then
        own=$dist/cache
    elif [ -z "$own" ] && [ -n "${XDG_CACHE_HOME:-${HOME:-}}" ]; then
        own=${XDG_CACHE_HOME:-$HOME/.cache}/cairn
    fi
    for cache in "$dist/cache" ${own:+"$own"}; do
        archive=$cache/classes-$java_version-${key%% *}
        if [ -r "$archive" ] && is_private "$cache"; then
            return 0
        fi
    done
    if [ -n "${CAIRN_CACHE:-}" ] && [ -d "$own" ] && ! is_private "$own"; then
        warn "not using a class cache: others can write to $own"
        own=''
    fi
    [ ! -d "$own" ] || [ -w "$own" ] || own=''
    cache=$own
    return 1
}

# Runs a JVM without the variables of the server. It is in the background so that a signal interrupts the wait.
run_training() {
    # shellcheck disable=SC2086
    env -i PATH="$PATH" HOME="${HOME:-/}" "$java_home/bin/java" $required -XX:+UseSerialGC -Xms48m -Xmx256m \
        ${lmdb_option:+"$lmdb_option"} ${jffi_option:+"$jffi_option"} ${library_option:+"$library_option"} \
        -Xlog:disable -Xlog:all=error -cp "$class_path" "$@" >>"$work/out" 2>&1 </dev/null 3<&- 9<&- &
    trainer=$!
    wait "$trainer"
    set -- "$?"
    trainer=''
    return "$1"
}

record_cache() {
    if [ "$java_version" -lt 25 ]; then
        run_training -XX:ArchiveClassesAtExit="$work/cache" dev.cairn.server.TrainingRun "$work"
        return
    fi
    # In one step, the first JVM would start the second and stay in memory. Machine code is left out, because an image
    # runs on other processors than the one that built it.
    run_training -XX:AOTMode=record -XX:AOTConfiguration="$work/record" dev.cairn.server.TrainingRun "$work" &&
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
# which holds the other end of standard input until it ends.
make_cache() {
    # A default directory to which others can write is replaced by an empty one.
    [ -n "${CAIRN_CACHE:-}" ] || [ ! -d "$cache" ] || is_private "$cache" || rm -rf "$cache"
    (umask 022 && mkdir -p "$cache") 2>/dev/null && is_private "$cache" || return 0
    if command -v flock >/dev/null; then
        exec 9<"$cache"
        # One process at a time. Servers leave the work to the first.
        if [ "$CAIRN_PREPARE" = yes ]; then flock 9; else flock -n -E 75 9; fi
        case $? in
            0) rm -rf "$cache"/training.* ;;
            75) return 0 ;;
        esac
    fi
    [ ! -r "$archive" ] || return 0
    # After a failure, servers wait an hour.
    [ "$CAIRN_PREPARE" = yes ] || [ -z "$(find "$archive.failed" -mmin -60 2>/dev/null)" ] || return 0

    work=$cache/training.$$ trainer='' guard=''
    trap end_training EXIT
    trap 'exit 130' INT
    trap 'exit 143' TERM HUP PIPE
    mkdir "$work" || return 0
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
        chmod 444 "$work/cache" && mv -f "$work/cache" "$archive" && say "created the class cache $archive"
        rm -f "$archive.failed"
        # Keeps the four newest caches, for other releases and JDKs. Running servers keep theirs open.
        # shellcheck disable=SC2012
        ls -t "$cache"/classes-* | tail -n +5 | while IFS= read -r old; do rm -f -- "$old"; done
    else
        mv -f "$work/out" "$archive.failed"
        say "failed to create the class cache; see $archive.failed"
    fi
}
