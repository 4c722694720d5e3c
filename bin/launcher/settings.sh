# Part of bin/etcd: reads the user's variables and JVM options.
# shellcheck shell=sh

# Sets "collector", "profile" and "user_options". The options that describe the machine go to "limits", and those that
# size the heap to "sizes".
read_settings() {
    collector=${CAIRN_GC:-} profile=${CAIRN_PROFILE:-} limits='' sizes='' own_generations='' declared='' percentage=''
    case $collector in
        '' | serial | parallel) ;;
        *) warn "CAIRN_GC=$collector is neither serial nor parallel; using serial" ;;
    esac
    case $profile in
        '' | small) ;;
        *) warn "ignoring CAIRN_PROFILE=$CAIRN_PROFILE; the only profile is small" ;;
    esac
    user_options="${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${CAIRN_JAVA_OPTS:-} ${_JAVA_OPTIONS:-}"
    # The JVM removes the quotes in its variables.
    case $user_options in
        *[\"\']*) user_options=$(printf %s "$user_options" | tr -d "\"'") ;;
    esac
    for option in $user_options; do
        case $option in
            -XX:+UseSerialGC) collector=serial ;;
            -XX:+UseParallelGC) collector=parallel ;;
            -XX:+UseG1GC | -XX:+UseZGC | -XX:+UseShenandoahGC | -XX:+UseEpsilonGC) collector=other ;;
            -XX:MaxRAM=*) declared=${option#*=} ;;
            -XX:ActiveProcessorCount=* | -XX:?UseContainerSupport) limits="$limits $option" ;;
            -Xmx* | -XX:MaxHeapSize=*) sizes="$sizes $option" ;;
            -Xm[sn]* | -XX:InitialHeapSize=* | -XX:MinHeapSize=* | -XX:*NewSize=* | -XX:NewRatio=* | -XX:InitialRAM*)
                sizes="$sizes $option" own_generations=yes
                ;;
            -XX:MaxRAMPercentage=[1-9]*) sizes="$sizes $option -XX:ErgoHeapSizeLimit=0" percentage=${option#*=} ;;
            -XX:M??RAMPercentage=*) sizes="$sizes $option -XX:ErgoHeapSizeLimit=0" ;;
            -Xshare:* | -XX:SharedArchiveFile=* | -XX:ArchiveClassesAtExit=* | -XX:AOT*) CAIRN_CACHE=off ;;
        esac
    done
    apply_max_ram
}

without_max_ram() {
    printf '%s\n' "$1" | sed -E "s/(^|[[:space:]])[\"']?-XX:MaxRAM=[^[:space:]]*//g"
}

# JDK 26 warns of -XX:MaxRAM, 27 ignores it, and 28 refuses it. So this script applies the limit in their place.
apply_max_ram() {
    if [ -n "$declared" ] && [ "$java_version" -lt 26 ]; then
        limits="$limits -XX:MaxRAM=$declared"
    elif [ -n "$declared" ]; then
        case ${declared%[kKmMgGtT]} in
            '' | *[!0-9]*) die "-XX:MaxRAM=$declared is not a size, such as 512m or 4g" ;;
        esac
        limits="$limits -XX:ErgoHeapSizeLimit=$declared"
        [ -z "${JAVA_TOOL_OPTIONS:-}" ] || JAVA_TOOL_OPTIONS=$(without_max_ram "$JAVA_TOOL_OPTIONS")
        [ -z "${JDK_JAVA_OPTIONS:-}" ] || JDK_JAVA_OPTIONS=$(without_max_ram "$JDK_JAVA_OPTIONS")
        [ -z "${CAIRN_JAVA_OPTS:-}" ] || CAIRN_JAVA_OPTS=$(without_max_ram "$CAIRN_JAVA_OPTS")
        [ -z "${_JAVA_OPTIONS:-}" ] || _JAVA_OPTIONS=$(without_max_ram "$_JAVA_OPTIONS")
    fi
}
