# Part of bin/etcd: reads the user's variables and JVM options.
# shellcheck shell=sh

# Sets "user_options" to the options of all four variables, without the quotes that the JVM removes.
join_options() {
    user_options="${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${CAIRN_JAVA_OPTS:-} ${_JAVA_OPTIONS:-}"
    case $user_options in
        *[\"\']*) user_options=$(printf %s "$user_options" | tr -d "\"'") ;;
    esac
}

# Sets "collector", "profile" and "monitored". The options that describe the machine go to "limits", and those that
# size the heap to "sizes".
read_settings() {
    collector=${CAIRN_GC:-} profile=${CAIRN_PROFILE:-} limits='' sizes='' own_generations='' declared='' percentage=''
    monitored=''
    case $collector in
        '' | serial | parallel) ;;
        *) warn "CAIRN_GC=$collector is neither serial nor parallel; using serial" ;;
    esac
    case $profile in
        '' | small) ;;
        *) warn "ignoring CAIRN_PROFILE=$CAIRN_PROFILE; the only profile is small" ;;
    esac
    join_options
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
            -javaagent:* | -agentlib:* | -agentpath:* | -Dcom.sun.management* | -XX:StartFlightRecording*)
                monitored=${option%%=*}
                ;;
            -XX:+UseCompactObjectHeaders | -XX:-UseCompressedClassPointers) drop_if_it_corrupts "$option" ;;
        esac
    done
    apply_max_ram
}

# Removes from the user's four variables the options whose beginning matches an extended regular expression. As for the
# JVM, quotes may enclose an option or a part of it.
drop_options() {
    pattern="\"($1)[^\"]*\"|'($1)[^']*'|($1)(\"[^\"]*\"|'[^']*'|[^\"'[:space:]])*"
    for variable in JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS CAIRN_JAVA_OPTS _JAVA_OPTIONS; do
        value=$(printenv "$variable" | sed -E "s/(^|[[:space:]])($pattern)//g")
        case $value in
            *[![:space:]]*) export "$variable=$value" ;;
            *) unset "$variable" ;;
        esac
    done
    join_options
}

# Both options move the elements of an array to where older JDKs copy them wrongly: see "require_options". A refusal to
# start would stop all members of a fleet whose other JVMs get the option.
drop_if_it_corrupts() {
    [ "$java_version" -lt "$JAVA_COPIES_RIGHT" ] || return 0
    warn "ignoring $1, with which Java $java_version can corrupt data"
    drop_options "-XX:.${1#-XX:?}"
}

# A tool inherits the variables that were meant for the member. With the member's agent or JMX, it would not start,
# because the member holds their ports. A flight recording would overwrite that of the member.
drop_monitoring() {
    [ -n "$monitored" ] || return 0
    drop_options '-(javaagent|agentlib|agentpath):|-Dcom[.]sun[.]management|-XX:StartFlightRecording'
    monitored=''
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
        drop_options -XX:MaxRAM=
    fi
}
