package dev.cairn.bench.work;

import java.util.Locale;

/** The groups of related workloads. */
public enum Group {
    HOT,
    WATCH,
    LEASES,
    CLUSTER,
    DISK,
    KUBERNETES,
    RESTART,
    RECOVERY;

    /** The name on the command line. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
