package dev.cairn.cluster.peer;

import dev.cairn.member.membership.Cluster;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps members that do not enforce the quotas of prefixes out of the cluster while it has any: they would apply writes
 * that the others refuse. No message goes to them or is taken from them. Thread-safe.
 */
public final class QuotaFence {
    private static final Logger LOG = LoggerFactory.getLogger(QuotaFence.class);

    private final Cluster cluster;
    private final BooleanSupplier hasQuotas;

    /** The members without support, and whether their exclusion was logged. */
    private final Map<Long, AtomicBoolean> lacking = new ConcurrentHashMap<>();

    public QuotaFence(Cluster cluster, BooleanSupplier hasQuotas) {
        this.cluster = cluster;
        this.hasQuotas = hasQuotas;
    }

    void report(long member, boolean supported) {
        if (supported) {
            lacking.remove(member);
        } else if (cluster.view().member(member) != null) {
            lacking.computeIfAbsent(member, id -> new AtomicBoolean());
        }
    }

    boolean excludesAny() {
        return !lacking.isEmpty() && hasQuotas.getAsBoolean();
    }

    boolean excludes(long member) {
        AtomicBoolean logged = excludesAny() ? lacking.get(member) : null;
        if (logged != null && !logged.getAndSet(true)) {
            LOG.atError()
                    .setMessage("ignoring a member that does not enforce prefix quotas; run Cairn there, or remove it")
                    .addKeyValue("remote-peer-id", Long.toHexString(member))
                    .log();
        }
        return logged != null;
    }
}
