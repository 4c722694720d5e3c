package dev.cairn.member.snapshot;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberStatus;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership when damage keeps this leader from sending its store, so that a healthy member sends one
 * instead. This member goes on serving, because the quorum may need it. Confined to the housekeeping thread.
 *
 * <p>The successor is the next voter in the cyclic order of IDs, and a member hands over once in {@link #RETRY_NANOS}.
 * So leadership reaches a healthy voter if there is one, and otherwise rests after one round.
 */
public final class DamageHandOver {
    private static final Logger LOG = LoggerFactory.getLogger(DamageHandOver.class);

    /** After this time the member reads its store again, which a snapshot of another leader may have replaced. */
    static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** The sender of snapshots. Thread-safe. */
    public interface Sender {
        /** The members that have got no snapshot because of damage. While there are any, no snapshot is attempted. */
        Set<Long> unserved();

        /** Forgets the damage. */
        void retry();
    }

    private enum State {
        HEALTHY,
        DAMAGED,
        HANDED_OVER
    }

    private final Cluster cluster;
    private final MemberStatus status;
    private final Sender sender;
    private final Predicate<Member> connected;
    private final BiConsumer<Long, Completion<Long>> transfer;

    private State state = State.HEALTHY;
    private long damagedSinceNanos;

    public DamageHandOver(
            Cluster cluster,
            MemberStatus status,
            Sender sender,
            Predicate<Member> connected,
            BiConsumer<Long, Completion<Long>> transfer) {
        this.cluster = cluster;
        this.status = status;
        this.sender = sender;
        this.connected = connected;
        this.transfer = transfer;
    }

    /** Call this about once a second. */
    public void check(long nowNanos) {
        if (state == State.HEALTHY && !sender.unserved().isEmpty()) {
            state = State.DAMAGED;
            damagedSinceNanos = nowNanos;
        } else if (state != State.HEALTHY && nowNanos - damagedSinceNanos >= RETRY_NANOS) {
            state = State.HEALTHY;
            sender.retry();
        }
        if (state == State.DAMAGED && status.leader() == cluster.localId()) {
            successor().ifPresent(this::handOver);
        }
    }

    private Optional<Long> successor() {
        long self = cluster.localId();
        Set<Long> lagging = sender.unserved();
        return cluster.view().voters().stream()
                .filter(member -> member.id() != self && !lagging.contains(member.id()) && connected.test(member))
                .map(Member::id)
                .min((one, other) -> Long.compareUnsigned(one - self, other - self));
    }

    private void handOver(long successor) {
        state = State.HANDED_OVER;
        LOG.atWarn()
                .setMessage("cannot send a damaged store; transferring leadership")
                .addKeyValue("transferee-member-id", MemberIdentity.hex(successor))
                .log();
        // Success is logged as a change of leader.
        transfer.accept(
                successor,
                Completion.of(
                        leader -> {},
                        error -> LOG.atWarn()
                                .setMessage("leadership transfer failed")
                                .addKeyValue("error", error.message())
                                .log()));
    }
}
