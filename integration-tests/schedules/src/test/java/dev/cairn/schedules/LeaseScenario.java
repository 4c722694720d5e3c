package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.lease.LeaseException;
import dev.cairn.lease.LeaseLimits;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.lease.Renewal;
import dev.cairn.loops.DutyThread;
import dev.cairn.member.lease.LeaseExpiry;
import dev.cairn.member.lease.LeaseRole;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Leases are renewed at the moment at which they expire, while the housekeeping thread scans, the apply loop grants and
 * revokes, and leadership is lost and won again. No renewed lease ends early, and every lease ends.
 */
final class LeaseScenario {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long TTL_SECONDS = 2;
    private static final long ELECTION_NANOS = 4 * SECOND;

    private final Schedule schedule;
    private final MvccStore store =
            MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()).withoutCompression());
    private final ExecutorService apply;
    private final DutyThread house;
    private final Lessor lessor;
    private final LeaseRole role;
    private final LeaseExpiry expiry;

    private final Map<Long, Long> renewedNanos = new HashMap<>();
    private final Map<Long, Long> revokedNanos = new HashMap<>();
    private final List<Long> unsettled = new ArrayList<>();
    private volatile long nowNanos = SECOND;

    LeaseScenario(Schedule schedule) {
        this.schedule = schedule;
        apply = schedule.newLoop("apply");
        house = new DutyThread(schedule.threads, "house", Explorer::report);
        expiry = new LeaseExpiry(
                LeaseLimits.DEFAULT,
                /* checkpointsLast= */ false,
                (request, completion) -> apply.execute(() -> revoke(request, completion)),
                () -> true,
                this::promotedTerm,
                house::wake,
                () -> nowNanos,
                lease -> {});
        lessor = new Lessor(store, new LessorOptions(1, 0), expiry, 0);
        role = new LeaseRole(lessor, 0, ELECTION_NANOS, house::wake, () -> nowNanos);
    }

    void run() throws InterruptedException {
        house.start(List.of(Schedule.untimed(role, () -> nowNanos)));
        lead(1);
        schedule.awaitIdle();
        apply.execute(() -> grant(1));
        schedule.awaitIdle();
        advance(SECOND);
        advance(SECOND - 1);
        schedule.awaitIdle();

        // The caller has read the clock just before the expiry.
        long asked = nowNanos;
        schedule.start("renew", () -> renew(1, asked));
        if (schedule.oneIn(2)) {
            // This caller was paused after it had read the clock.
            schedule.start("renew late", () -> renew(1, asked - SECOND));
        }
        if (schedule.oneIn(2)) {
            apply.execute(() -> grant(2));
            schedule.start("renew again", () -> renew(2, nowNanos));
        }
        boolean elects = schedule.oneIn(3);
        advance(SECOND / 2 + 1);
        if (elects) {
            // The Raft loop commits an entry of the new term after the revocations that it has taken.
            apply.execute(() -> {
                role.stepDown();
                lead(2);
            });
        }
        for (int second = 0; second < 12 && (second == 0 || lessor.size() > 0); second++) {
            schedule.awaitIdle();
            advance(SECOND);
            schedule.awaitIdle();
        }

        assertThat(lessor.size()).as("leases that have not ended").isZero();
        assertThat(unsettled).as("renewals that wait for a revocation").isEmpty();
        renewedNanos.forEach((lease, renewed) -> assertThat(revokedNanos.get(lease) - renewed)
                .as("the life of renewed lease %d", lease)
                .isGreaterThanOrEqualTo(TTL_SECONDS * SECOND));
        house.stop();
        apply.shutdown();
    }

    private long promotedTerm() {
        return role.promotedTerm();
    }

    private void lead(long term) {
        role.lead(term);
        apply.execute(() -> role.applied(term));
    }

    private void advance(long nanos) {
        nowNanos += nanos;
        house.wake();
    }

    private void renew(long lease, long asked) {
        Renewal.State state = lessor.renew(lease, asked).state();
        if (state == Renewal.State.RENEWED) {
            renewedNanos.merge(lease, asked, Math::max);
        } else if (state == Renewal.State.EXPIRED) {
            assertThat(lease).as("the lease that has expired").isEqualTo(1);
            unsettled.add(lease);
            lessor.whenSettled(lease, () -> unsettled.remove(Long.valueOf(lease)));
        }
    }

    private void grant(long lease) {
        try {
            lessor.grant(lease, TTL_SECONDS, nowNanos);
        } catch (LeaseException e) {
            throw new AssertionError(e);
        }
    }

    private void revoke(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        if (completion.isAbandoned()) {
            completion.fail(EtcdError.REQUEST_CANCELED);
            return;
        }
        long lease = request.getLeaseRevoke().getID();
        try {
            lessor.revoke(lease);
            revokedNanos.put(lease, nowNanos);
            completion.complete(StoreResponse.of(LeaseRevokeResponse.getDefaultInstance()));
        } catch (LeaseException e) {
            completion.fail(EtcdError.LEASE_NOT_FOUND);
        }
    }
}
