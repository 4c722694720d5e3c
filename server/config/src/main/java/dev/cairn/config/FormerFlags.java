package dev.cairn.config;

import java.util.Map;
import java.util.Optional;

/** Replacements of the flags that etcd removed after 3.6. Stateless. */
final class FormerFlags {
    private static final String EXPERIMENTAL = "experimental-";

    /** The flags that became feature gates. */
    private static final Map<String, FeatureGate> GATES = Map.of(
            "initial-corrupt-check", FeatureGate.INITIAL_CORRUPT_CHECK,
            "compact-hash-check-enabled", FeatureGate.COMPACT_HASH_CHECK,
            "enable-lease-checkpoint", FeatureGate.LEASE_CHECKPOINT,
            "enable-lease-checkpoint-persist", FeatureGate.LEASE_CHECKPOINT_PERSIST,
            "stop-grpc-service-on-defrag", FeatureGate.STOP_GRPC_SERVICE_ON_DEFRAG,
            "txn-mode-write-with-shared-buffer", FeatureGate.TXN_MODE_WRITE_WITH_SHARED_BUFFER);

    private FormerFlags() {}

    /** Names the replacement; empty if the name was never a flag. */
    static Optional<String> hint(String name) {
        if (!name.startsWith(EXPERIMENTAL)) {
            return Optional.empty();
        }
        String rest = name.substring(EXPERIMENTAL.length());
        return Optional.ofNullable(GATES.get(rest))
                .map(gate -> "feature-gates=" + gate.gateName() + "=true")
                .or(() -> Optional.ofNullable(Options.byName(rest)).map(option -> option.name))
                .map(flag -> "replaced by --" + flag + " in etcd 3.7");
    }
}
