package dev.cairn.config;

import java.util.List;
import java.util.stream.Stream;

/** The gates of {@code --feature-gates}, with etcd's names, stages and defaults. */
public enum FeatureGate {
    COMPACT_HASH_CHECK(
            "CompactHashCheck", Stage.ALPHA, false, "The leader compares the compaction hashes of the members."),
    FAST_LEASE_KEEP_ALIVE("FastLeaseKeepAlive", Stage.BETA, true, "No effect: it tunes internals of etcd."),
    INITIAL_CORRUPT_CHECK(
            "InitialCorruptCheck",
            Stage.ALPHA,
            false,
            "A member compares its data with its peers' before it serves clients."),
    LEASE_CHECKPOINT(
            "LeaseCheckpoint",
            Stage.ALPHA,
            false,
            "The leader records the remaining time of long leases unless this is set to false. If true, etcd members use those records too, and all of them need this gate."),
    LEASE_CHECKPOINT_PERSIST("LeaseCheckpointPersist", Stage.ALPHA, false, "No effect: LeaseCheckpoint implies it."),
    NON_BLOCKING_DEFRAG(
            "NonBlockingDefrag", Stage.BETA, true, "No effect: a member always serves while it defragments."),
    PRIORITY_REQUEST(
            "PriorityRequest",
            Stage.ALPHA,
            false,
            "An overloaded member refuses other writes before it refuses revocations of leases."),
    SET_MEMBER_LOCAL_ADDR("SetMemberLocalAddr", Stage.ALPHA, false, "No effect: it is not implemented."),
    STOP_GRPC_SERVICE_ON_DEFRAG(
            "StopGRPCServiceOnDefrag", Stage.ALPHA, false, "No effect: it tunes internals of etcd."),
    TXN_MODE_WRITE_WITH_SHARED_BUFFER(
            "TxnModeWriteWithSharedBuffer", Stage.BETA, true, "No effect: it tunes internals of etcd.");

    /** The maturity of a gate. {@code AllAlpha} and {@code AllBeta} switch all gates of a stage. */
    public enum Stage {
        ALPHA("AllAlpha"),
        BETA("AllBeta");

        private final String all;

        Stage(String all) {
            this.all = all;
        }

        /** The name that switches every gate of this stage. */
        public String all() {
            return all;
        }
    }

    private final String gateName;
    private final Stage stage;
    private final boolean onByDefault;
    private final String help;

    FeatureGate(String gateName, Stage stage, boolean onByDefault, String help) {
        this.gateName = gateName;
        this.stage = stage;
        this.onByDefault = onByDefault;
        this.help = help;
    }

    public String gateName() {
        return gateName;
    }

    public Stage stage() {
        return stage;
    }

    public boolean onByDefault() {
        return onByDefault;
    }

    /** What the gate does, or why it has no effect. */
    String help() {
        return help;
    }

    /** Whether the gate has any effect in Cairn. */
    boolean hasEffect() {
        return this == COMPACT_HASH_CHECK
                || this == INITIAL_CORRUPT_CHECK
                || this == LEASE_CHECKPOINT
                || this == PRIORITY_REQUEST;
    }

    /** All that {@code --feature-gates} can set. */
    static List<String> names() {
        return Stream.concat(
                        Stream.of(values()).map(FeatureGate::gateName),
                        Stream.of(Stage.values()).map(Stage::all))
                .toList();
    }
}
