# Part of bin/etcd: fits a short command into the free memory of its control group. "kubectl exec" runs it in the group
# of the member, and if that runs out of memory, Kubernetes kills all its processes. All sizes are in MiB.
# shellcheck shell=sh

# What the JVM of a tool takes besides its heap and buffers, and the smallest heap with which the commands work.
TOOL_BASE=56 TOOL_HEAP_MIN=16

# Lowers "room" to what a tool may take of a group. The arguments are its directory, and the files of limit and usage.
# Fails if the group contains no member.
measure_group() {
    { read -r limit <"$1/$2" && read -r used <"$1/$3"; } 2>/dev/null && [ -r "$1/memory.stat" ] || return 0
    while read -r kind bytes; do
        case $2:$kind in
            # The processes of the group use less than any member does.
            *:total_rss | memory.max:anon) [ "$((bytes / 1048576))" -ge 32 ] || return 1 ;;
            # The kernel takes its caches back before it kills a process. Files in a tmpfs are not among these.
            *:total_*active_file | memory.max:*active_file | *:slab_reclaimable) used=$((used - bytes)) ;;
        esac
    done <"$1/memory.stat"
    # Without a limit, version 2 of control groups says "max", and version 1 has a number of 19 digits.
    [ "$limit" != max ] && [ "${#limit}" -lt 19 ] || return 0
    limit=$((limit / 1048576)) used=$((used / 1048576))
    # An eighth of the limit is left for the member to grow.
    left=$((limit - used - (limit > 2048 ? 256 : limit / 8)))
    [ -n "$room" ] && [ "$room" -le "$left" ] || room=$left usage="$used of $limit MiB"
}

# Sets "room" and "usage" for the tightest of the groups that contain this process. "room" is empty if none has a
# limit, or if the tool has a group of its own, however full the groups around that are.
find_room() {
    room=''
    [ -r /proc/self/cgroup ] || return 0
    while IFS=: read -r _ controllers group; do
        case ,$controllers, in
            ,,) set -- /sys/fs/cgroup memory.max memory.current ;;
            *,memory,*) set -- /sys/fs/cgroup/memory memory.limit_in_bytes memory.usage_in_bytes ;;
            *) continue ;;
        esac
        group=${group%/}/
        while [ "$group" != "${group%/*}" ]; do
            group=${group%/*}
            measure_group "$1$group" "$2" "$3" || break
        done
    done </proc/self/cgroup
}

# Lowers "heap" for a tool, or ends the script. The arguments are those of the command. Sets "enforced" to options that
# override the user's, because a tool inherits the variables that were meant for the member.
fit_tool() {
    enforced=''
    case $main:$* in
        *.etcdutl.Main:*) ;;
        "$main":--version | "$main":-version | "$main":--help | "$main":-help | "$main":-h) ;;
        *) return 0 ;;
    esac
    # Where Linux kills a single process, it takes this one.
    { echo 1000 >/proc/self/oom_score_adj; } 2>/dev/null
    find_room
    [ -n "$room" ] || return 0
    # The other half is for network buffers and for the pages that LMDB has not written yet.
    fitting=$(((room - TOOL_BASE) / 2))
    [ "$fitting" -ge "$TOOL_HEAP_MIN" ] ||
        die "not running this command: its container or control group already uses $usage, so it could get a member" \
            "killed. Run it in a container of its own or on another machine, or raise the memory limit."
    # The optimizing compiler takes tens of MiB at times.
    [ "$room" -ge 512 ] || profile=small
    [ "$heap" -gt "$fitting" ] || return 0
    heap=$fitting
    enforced="-Xmx${heap}m -Xms${TOOL_HEAP_MIN}m -XX:-AlwaysPreTouch"
}
