# Part of bin/etcd: adds the options of the collector and the compilers to "tuning".
# shellcheck shell=sh

# See docs/internals/decisions/0011-heap-and-flush.md.
tune_collector() {
    # The young generation holds writes until they are flushed.
    if [ "$collector" = other ]; then
        generations=''
    elif [ "$collector" = parallel ]; then
        tuning="$tuning -XX:+UseParallelGC" generations='-Xms200m -Xmn128m'
        # Lets the collection that an idle server requests shrink the heap. Newer JDKs may not know the option.
        [ "$java_version" -gt 25 ] || tuning="$tuning -XX:+UseAdaptiveSizePolicyWithSystemGC"
    elif [ "$profile" = small ]; then
        tuning="$tuning -XX:+UseSerialGC" generations=-Xms48m
    else
        tuning="$tuning -XX:+UseSerialGC"
        generations='-Xms76m -Xmn44m -XX:SurvivorRatio=2 -XX:TargetSurvivorRatio=90 -XX:MaxTenuringThreshold=6'
    fi
    [ "$heap" -ge 244 ] || generations=-Xms$((heap < 48 ? heap : 48))m
    [ -n "$own_generations" ] || tuning="$tuning $generations"
    # A full collection returns all unused memory, instead of a part each time.
    tuning="$tuning -XX:-ShrinkHeapInSteps -XX:MarkSweepDeadRatio=0"
    # By default, the growth of classes causes full collections.
    tuning="$tuning -XX:MetaspaceSize=96m"
    # The C library keeps what the compilers and LMDB have freed, in up to eight arenas for each core.
    export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX:-2}"
    tuning="$tuning -XX:TrimNativeHeapInterval=5000"
}

# See docs/internals/decisions/0035-warm-up.md.
tune_compilers() {
    if [ "$java_version" -ne 25 ] || [ -z "$archive" ]; then
        :
    elif [ "$profile" = small ] || [ "$task" != serve ]; then
        tuning="$tuning -XX:-AOTReplayTraining"
    else
        # The methods that the training run compiled first get code without profiling. They are profiled and optimized
        # after 8,192 calls. Methods that the run only inlined are not held back.
        tuning="$tuning -XX:Tier2InvokeNotifyFreqLog=13 -XX:Tier2BackedgeNotifyFreqLog=16 -XX:Tier0ProfileDelayFactor=1"
    fi
    if [ "$profile" = small ]; then
        tuning="$tuning -XX:TieredStopAtLevel=1"
        return
    fi
    # Less inlining shortens the warm-up, and does not reduce the throughput afterwards.
    tuning="$tuning -XX:InlineSmallCode=500 -XX:MaxInlineLevel=8"
    # With less than a core, the compilers use up the quota that the start needs, and a tool ends before most of their
    # work pays off. So methods must run more often first.
    if [ "${millicores:-1000}" -lt 1000 ] || [ "$task" = work ]; then
        tuning="$tuning -XX:Tier3InvocationThreshold=1000 -XX:Tier3MinInvocationThreshold=500"
        tuning="$tuning -XX:Tier3CompileThreshold=6000"
        tuning="$tuning -XX:Tier0InvokeNotifyFreqLog=9 -XX:Tier0BackedgeNotifyFreqLog=12"
        tuning="$tuning -XX:Tier4InvocationThreshold=50000 -XX:Tier4MinInvocationThreshold=6000"
        tuning="$tuning -XX:Tier4CompileThreshold=150000 -XX:Tier4BackEdgeThreshold=400000"
    fi
}
