# Part of bin/etcd: reads the user's variables and JVM options.
# shellcheck shell=sh

# Prints each option of its input on a line. As for the JVM, quotes may enclose an option or a part of it, and a carriage
# return is a blank.
split_options() {
    grep -oE "(\"[^\"]*\"|'[^']*'|[^\"'[:space:]])+"
}

# Sets "user_options" to one word for each option of all four variables. It has no quotes, and "_" for blanks in them.
join_options() {
    user_options="${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${CAIRN_JAVA_OPTS:-} ${_JAVA_OPTIONS:-}"
    case $user_options in
        *[\"\'[:cntrl:]]*)
            user_options=$(printf '%s\n' "$user_options" | split_options | tr -d "\"'" | tr ' \t' __)
            # The shell splits this variable, and would leave a carriage return in its last option.
            [ -z "${CAIRN_JAVA_OPTS:-}" ] || CAIRN_JAVA_OPTS=$(printf %s "$CAIRN_JAVA_OPTS" | tr '\r' ' ')
            ;;
    esac
}

# Sets "collector", "profile" and "monitored". The options that describe the machine go to "limits", and those that
# size the heap to "sizes".
read_settings() {
    collector=${CAIRN_GC:-} profile=${CAIRN_PROFILE:-} limits='' sizes='' own_generations='' declared='' percentage=''
    monitored='' logs_to_file=''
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
            -javaagent:* | -agentlib:* | -agentpath:* | -Xrun* | -Dcom.sun.management* | -XX:StartFlightRecording*)
                monitored=${option%%=*}
                ;;
            -XX:+UseCompactObjectHeaders | -XX:-UseCompressedClassPointers) drop_if_it_corrupts "$option" ;;
            @* | -XX:VMOptionsFile=* | -XX:Flags=*) keep_class_pointers ;;
            -Xlog:*:* | -Xloggc:*) logs_to_file=perhaps ;;
        esac
    done
    apply_max_ram
}

# Removes from the user's four variables the options whose beginning matches an extended regular expression.
drop_options() {
    for variable in JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS CAIRN_JAVA_OPTS _JAVA_OPTIONS; do
        value=$(printenv "$variable" | split_options | sed -E "h; s/[\"']//g; \\#^($1)#d; g" | tr '\n' ' ')
        case $value in
            *[![:space:]]*) export "$variable=${value% }" ;;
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

# This script reads no file of options, so it overrides what one may say. The JVM warns that the option is deprecated,
# which is why it is not always set.
keep_class_pointers() {
    [ "$java_version" -ge "$JAVA_COPIES_RIGHT" ] || enforced="$enforced -XX:+UseCompressedClassPointers"
}

# A tool inherits the variables that were meant for the member. With the member's agent or JMX, it would not start,
# because the member holds their ports. A flight recording or a log file would replace that of the member.
drop_monitoring() {
    [ -z "$logs_to_file" ] || drop_options '-Xlog:[^:]*:(file=|[^:]*[./])|-Xloggc:'
    [ -n "$monitored" ] || return 0
    drop_options '-(javaagent|agentlib|agentpath):|-Xrun|-Dcom[.]sun[.]management|-XX:StartFlightRecording'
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
