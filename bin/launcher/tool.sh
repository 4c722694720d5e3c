# Part of bin/etcd: fits a short command into the free memory of its control group. "kubectl exec" runs it in the group
# of the member, and if that runs out of memory, Kubernetes kills all its processes. All sizes are in MiB.
# shellcheck shell=sh

# What the JVM of a tool takes besides its heap and buffers, and the smallest heap with which the commands work.
TOOL_BASE=56 TOOL_HEAP_MIN=16

# All that a JVM without compilers takes to print a version or a help text, and the heap within that.
TEXT_TOTAL=32 TEXT_HEAP=8

# What the command does: "serve", print a "text", or the "work" of a tool. "fit_tool" sets it.
task=serve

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
    left=$((limit - used))
    # An eighth of the limit is left for the member to grow, unless the command prints a text and ends at once.
    [ "$task" = text ] || left=$((left - (limit > 2048 ? 256 : limit / 8)))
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

refuse_tool() {
    die "not running this command: its container or control group already uses $usage, so it could get a member" \
        "killed. Run it in a container of its own or on another machine, or raise the memory limit."
}

# Lowers "heap" for a tool, or ends the script. The arguments are those of the command. Adds its heap to "enforced",
# because a tool inherits the variables that were meant for the member.
fit_tool() {
    case $main:$* in
        "$main":--version | "$main":-version | "$main":--help | "$main":-help | "$main":-h) task=text ;;
        *.etcdutl.Main:version | *.etcdutl.Main:help) task=text ;;
        *.etcdutl.Main:*) task=work ;;
        *' --help' | *' -h') task=work ;;
        *) return 0 ;;
    esac
    drop_monitoring
    # A text is printed before optimized code pays off, and sooner than the JVM has loaded a class cache.
    [ "$task" != text ] || profile=small CAIRN_CACHE=off
    # The JVM copies tens of MiB of a class cache into its own memory, some of them into the heap.
    [ "$memory" -ge 512 ] && [ "$heap" -ge 64 ] || CAIRN_CACHE=off
    # Where Linux kills a single process, it takes this one.
    { echo 1000 >/proc/self/oom_score_adj; } 2>/dev/null
    find_room
    [ -n "$room" ] || return 0
    if [ "$task" = text ]; then
        [ "$room" -ge "$TEXT_TOTAL" ] || refuse_tool
        # The compiler saves two thirds of the time, and takes about 8 MiB.
        [ "$room" -ge "$((2 * TEXT_TOTAL))" ] || enforced="$enforced -Xint"
        heap=$TEXT_HEAP
        enforced="$enforced -Xmx${heap}m -Xms${heap}m -Xmn1m -XX:-AlwaysPreTouch"
        return
    fi
    # The other half is for network buffers and for the pages that LMDB has not written yet.
    fitting=$(((room - TOOL_BASE) / 2))
    [ "$fitting" -ge "$TOOL_HEAP_MIN" ] || refuse_tool
    # The optimizing compiler takes tens of MiB at times, as a class cache always does.
    [ "$room" -ge 512 ] || profile=small CAIRN_CACHE=off
    [ "$heap" -gt "$fitting" ] || return 0
    heap=$fitting
    enforced="$enforced -Xmx${heap}m -Xms${TOOL_HEAP_MIN}m -XX:-AlwaysPreTouch"
}
