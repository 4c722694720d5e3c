# Part of bin/etcd: finds the limits of the machine, and sizes the heap. All sizes are in MiB.
# shellcheck shell=sh

# Sets "heap" for a member with "memory".
default_heap() {
    # A quarter of the memory. The upper bound limits the pause of a full collection.
    heap=$((memory > 8192 ? 2048 : memory / 4))
    # The limits for clients follow the heap, so a small member gets more. From 1 GB on, the rest must also hold the JVM
    # that creates the class cache.
    [ "$heap" -ge 512 ] || heap=$((memory * 3 / 8 > 512 ? 512 : memory * 3 / 8))
    # The JVM needs at least 64 MiB besides the heap. Half of the rest is left for code, buffers and the page cache.
    [ "$heap" -ge 224 ] || heap=$((memory < 96 ? 16 : memory > 512 ? 224 : (memory - 64) / 2))
    # A value of the largest size can be in each stage from its request to its event at once, which takes 16 MiB.
    [ "$heap" -ge 36 ] || [ "$memory" -lt 128 ] || heap=36
}

# The JVM knows the limits of containers and services. Sets "millicores" if there is a CPU quota, and "mib" to the
# largest heap that fits with the given options. The invalid stack size ends the JVM as soon as it has printed them,
# after a few milliseconds. The output is filtered, because a shell's patterns are slow on a long text.
ask_java() {
    # shellcheck disable=SC2086
    answer=$(JAVA_TOOL_OPTIONS='' JDK_JAVA_OPTIONS='' _JAVA_OPTIONS='' "$java_home/bin/java" -XX:+UseSerialGC \
        -XX:-UseCompressedOops -XX:MinRAMPercentage=100 -XX:MaxRAMPercentage=100 $limits "$@" \
        -XX:+PrintCommandLineFlags -Xlog:os+container=trace -Xss1k -version 2>/dev/null |
        sed -n -e '/CPU [A-Za-z]* is: /p' -e 's/.*\(-XX:MaxHeapSize=[0-9]*\).*/\1/p')
    case $answer in
        *-XX:MaxHeapSize=[0-9]*) ;;
        *) return 1 ;;
    esac
    mib=${answer#*-XX:MaxHeapSize=}
    mib=$((${mib%%[!0-9]*} / 1048576))
    # The JVM may look at several control groups. The last one is that whose limit applies.
    quota=${answer##*CPU Quota is: } period=${answer##*CPU Period is: }
    quota=${quota%%[!0-9]*} period=${period%%[!0-9]*}
    [ -z "$quota" ] || [ "${period:-0}" -eq 0 ] || millicores=$((quota * 1000 / period))
}

# Sets "memory" and "heap", and begins "tuning" with the limit of the heap.
size_heap() {
    # Some JDKs do not detect the limit of a container on Linux 6.12 and later.
    if [ -r /sys/fs/cgroup/memory.max ] && read -r limit </sys/fs/cgroup/memory.max && [ "$limit" != max ]; then
        limits="-XX:ErgoHeapSizeLimit=$limit $limits"
    fi
    # Without an answer, the JVM's default of a quarter of the memory applies.
    millicores='' memory=4096 heap=1024 tuning=''
    if ask_java; then
        memory=$mib
        default_heap
        # A JVM that does not know the declared limit would take the percentage of the whole machine.
        [ -z "$declared" ] || [ -z "$percentage" ] || [ "$java_version" -lt 26 ] ||
            sizes="$sizes -XX:ErgoHeapSizeLimit=$((memory * ${percentage%%[!0-9]*} / 100))m"
        # shellcheck disable=SC2086
        [ -z "$sizes" ] || ! ask_java "-XX:ErgoHeapSizeLimit=${heap}m" $sizes || heap=$mib
        tuning=-Xmx${heap}m
    fi
    [ "$memory" -ge 128 ] || [ "$main" != dev.cairn.server.Main ] ||
        warn "the memory limit is $memory MiB, but Cairn needs at least 128 MiB; the system may kill this process"
    [ "$memory" -ge 256 ] || profile=small
}
