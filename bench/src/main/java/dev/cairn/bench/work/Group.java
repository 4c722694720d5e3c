package dev.cairn.bench.work;

import java.util.Locale;

/** The groups of related workloads. */
public enum Group {
    HOT,
    RANGES,
    WATCH,
    LEASES,
    CLUSTER,
    TLS,
    DISK,
    KUBERNETES,
    HOUSEKEEPING,
    RESTART,
    MEMORY;

    /** The name on the command line. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
