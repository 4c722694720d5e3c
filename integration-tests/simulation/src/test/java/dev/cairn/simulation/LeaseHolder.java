package dev.cairn.simulation;

import dev.cairn.lease.LeaseException;
import dev.cairn.member.request.Completion;
import dev.cairn.simulation.plan.Weights;
import dev.cairn.testing.history.Request;
import dev.cairn.testing.history.Response;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A client that takes one lease after the other, tries to take the lock with it, and renews it for a while: early,
 * often, or when it has just expired. It stays with its member, whether that leads or forwards, until a renewal fails.
 */
final class LeaseHolder {
    private static final long MILLISECOND = 1_000_000L;
    private static final String LOCK = SimClient.ALL_KEYS + "lock";

    private static final long UNKNOWN_LEASE = -1;

    /** The least that a member grants with the election timeout of the simulation. */
    private static final int TTL_SECONDS_MIN = 2;

    private final Simulation simulation;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final LeaseLedger ledger;
    private final SimClient client;

    LeaseHolder(Simulation simulation, World world, SimClient client) {
        this.simulation = simulation;
        this.scheduler = world.scheduler();
        this.random = scheduler.random();
        this.ledger = world.leases();
        this.client = client;
    }

    void start() {
        scheduler.after(random.nextLong(1000 * MILLISECOND), "holder", () -> {
            SimProcess member = simulation.isQuiet() ? null : client.member();
            if (member == null) {
                start();
            } else {
                grant(member);
            }
        });
    }

    private void grant(SimProcess member) {
        long ttlSeconds =
                random.nextInt(TTL_SECONDS_MIN, simulation.options().workload().ttlSecondsMax() + 1);
        long lease = ledger.create(ttlSeconds);
        long sentAt = scheduler.now();
        client.propose(member, new Request.Grant(lease), ttlSeconds, result -> {
            if (result instanceof Response.Done) {
                ledger.granted(lease, sentAt);
                if (random.nextBoolean() && member.isAlive()) {
                    lock(member, lease);
                }
                new Session(lease, 1000 * ttlSeconds, member.member()).next();
            } else {
                start();
            }
        });
    }

    private void lock(SimProcess member, long lease) {
        Request take = new Request.Txn(
                List.of(new Request.Compare(LOCK, 0, null)),
                List.of(new Request.Put(LOCK, "lease " + lease, lease)),
                List.of());
        client.propose(member, take, 0, result -> {
            if (result instanceof Response.Decided decided && decided.succeeded()) {
                ledger.locked(lease);
            }
        });
    }

    /** The renewals of one lease. */
    private final class Session {
        private final long lease;
        private final long gapNanosMax;
        private final long endAt;

        /** Whether it gives up at the first failure, so that its last renewal is one of a former leader. */
        private final boolean givesUp = random.nextInt(3) == 0;

        private SimMember renewer;
        private boolean over;
        private boolean renewed;

        Session(long lease, long ttlMillis, SimMember renewer) {
            this.lease = lease;
            this.renewer = renewer;
            gapNanosMax = MILLISECOND * Weights.oneOf(random, 200, 500, ttlMillis / 2, ttlMillis, 2 * ttlMillis);
            endAt = scheduler.now() + random.nextLong(MILLISECOND * Weights.oneOf(random, 1000, 8000, 20_000));
        }

        /** It does not wait for the answer, like a client with a short deadline. */
        void next() {
            scheduler.after(random.nextLong(gapNanosMax), "keep alive", () -> {
                if (over || simulation.isQuiet() || scheduler.now() > endAt) {
                    over = true;
                    start();
                } else {
                    renew();
                    next();
                }
            });
        }

        private void renew() {
            SimProcess member = renewer.process();
            if (member == null || !renewer.serves()) {
                failed();
                return;
            }
            long sentAt = scheduler.now();
            if (random.nextInt(3) == 0) {
                // This one waits for the apply loop, and so may keep the stream from being read.
                member.keepAlive().send(UNKNOWN_LEASE, Conversions.unheard(), () -> {});
            }
            SimProcess leader = simulation.anyLeader();

            Runnable onDropped = leader != null && isLive(leader) && leader.status.term() == member.status.term()
                    ? ledger.sent(lease, member, leader)
                    : () -> {};
            member.keepAlive()
                    .send(lease, Completion.of(ttl -> answered(member, ttl, sentAt), error -> failed()), onDropped);
            if (random.nextInt(100) < simulation.options().workload().movePercent() / 4) {
                move();
            }
        }

        /** Whether the lease has a second left, which is the election timeout. */
        private boolean isLive(SimProcess member) {
            try {
                return member.lessor
                                .timeToLive(lease, member.member().clock().nanos())
                                .remainingSeconds()
                        > 0;
            } catch (LeaseException e) {
                return false;
            }
        }

        private void answered(SimProcess member, long ttlSeconds, long sentAt) {
            if (ttlSeconds > 0) {
                scheduler.note(member.member() + " renews lease " + lease);
                renewed = true;
                ledger.renewed(lease, sentAt, Math.max(member.checks.confirmedAt(), member.calls.confirmedAt()));
            } else {
                // The answer may come from within the entry that ends the lease.
                scheduler.after(0, "not found", () -> ledger.notFound(lease));
                over = true;
            }
        }

        private void failed() {
            over |= givesUp && renewed;
            move();
        }

        private void move() {
            SimProcess next = random.nextBoolean() ? simulation.anyLeader(false) : client.member();
            renewer = next == null ? renewer : next.member();
        }
    }
}
