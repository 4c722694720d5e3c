package dev.cairn.clientcore.engine;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The leases for keys that expire. Each write gets a lease with its exact TTL, until many with a similar TTL come at
 * once. These writes then share leases, as in Kubernetes; otherwise rewriting one key would fill the cluster with empty
 * leases.
 *
 * <p>A shared lease is handed out for one <em>window</em>, which is at most a twentieth of the TTL and at least a
 * second. Its own TTL is rounded up to a multiple of the window, plus one window. So no key expires early, and none
 * more than two windows late. Confined to the client thread.
 */
public final class ExpiryLeases {
    /** This many writes in a window get leases of their own. */
    private static final int UNSHARED_MAX = 100;

    /** This limit bounds the work of one expiry, and of the check of permissions when a key is attached. */
    private static final int WRITES_PER_LEASE_MAX = 1000;

    private static final int WINDOWS_PER_TTL = 20;
    private static final int WINDOW_SECONDS_MAX = 32;
    private static final int GROUPS_MAX = 1024;

    /** @param shared whether other keys may have the lease too, so that it must not be revoked */
    public record Grant(long id, boolean shared) {}

    /** Users do not share leases, because attaching a key takes the permission for all keys of its lease. */
    private record Key(Object user, long ttlSeconds) {}

    private final Map<Key, Group> groups = new LinkedHashMap<>();
    private final ClientThread thread;

    ExpiryLeases(ClientThread thread) {
        this.thread = thread;
    }

    /** @param newLease asks the cluster for a lease with the given TTL in seconds, as this user */
    public AsyncOperation<Grant> grant(
            Object user, long ttlSeconds, LongFunction<AsyncOperation<GrantedLease>> newLease) {
        long window = Long.highestOneBit(Math.clamp(ttlSeconds / WINDOWS_PER_TTL, 1, WINDOW_SECONDS_MAX));
        if (ttlSeconds <= Integer.MAX_VALUE) {
            Key key = new Key(user, (ttlSeconds + window - 1) / window * window + window);
            if (groups.size() == GROUPS_MAX && !groups.containsKey(key)) {
                groups.remove(groups.keySet().iterator().next());
            }
            Group group = groups.computeIfAbsent(key, absent -> new Group(key.ttlSeconds(), window));
            if (group.isBusy(thread.now())) {
                return group.new Share(newLease, thread.now());
            }
        }
        return newLease.apply(ttlSeconds).map(granted -> new Grant(granted.id(), false));
    }

    /** Stops sharing the present leases, because one of them has ended early, or a virtual clock has jumped. */
    public void forget() {
        groups.clear();
    }

    /** The writes of one user with similar TTLs. */
    private static final class Group {
        private final long ttlSeconds;
        private final long windowNanos;
        private final Set<Share> waiting = new LinkedHashSet<>();
        private long countedSinceNanos;
        private long writes;
        private boolean wasBusy;

        private @Nullable AsyncOperation<?> granting;
        private long lease;
        private long sentNanos;
        private int writesLeft;

        Group(long ttlSeconds, long windowSeconds) {
            this.ttlSeconds = ttlSeconds;
            this.windowNanos = TimeUnit.SECONDS.toNanos(windowSeconds);
        }

        /** Counts a write. Returns whether this window or the one before has had many. */
        boolean isBusy(long nowNanos) {
            long ageNanos = nowNanos - countedSinceNanos;
            if (writes == 0 || ageNanos >= windowNanos) {
                wasBusy = writes > UNSHARED_MAX && ageNanos < 2 * windowNanos;
                countedSinceNanos = nowNanos;
                writes = 0;
            }
            writes++;
            return wasBusy || writes > UNSHARED_MAX;
        }

        /** Gives the lease to as many waiting writes as may share it, and asks for another lease for the rest. */
        private void serve() {
            while (!waiting.isEmpty() && granting == null) {
                Share first = waiting.iterator().next();
                if (writesLeft > 0 && first.askedNanos - sentNanos < windowNanos) {
                    writesLeft--;
                    first.succeed(new Grant(lease, true));
                } else {
                    replaceLease(first.newLease.apply(ttlSeconds));
                }
            }
        }

        private void replaceLease(AsyncOperation<GrantedLease> call) {
            granting = call;
            call.start(
                    granted -> {
                        granting = null;
                        lease = granted.id();
                        sentNanos = granted.sentNanos();
                        writesLeft = WRITES_PER_LEASE_MAX;
                        serve();
                    },
                    failure -> {
                        granting = null;
                        List.copyOf(waiting).forEach(share -> share.fail(failure));
                    });
        }

        /** One write's wait for the shared lease. */
        private final class Share extends AsyncOperation<Grant> {
            private final LongFunction<AsyncOperation<GrantedLease>> newLease;
            private final long askedNanos;

            Share(LongFunction<AsyncOperation<GrantedLease>> newLease, long askedNanos) {
                this.newLease = newLease;
                this.askedNanos = askedNanos;
            }

            @Override
            protected void begin() {
                waiting.add(this);
                serve();
            }

            @Override
            protected void cleanUp() {
                waiting.remove(this);
                if (waiting.isEmpty() && granting != null) {
                    granting.cancel();
                    granting = null;
                }
            }
        }
    }
}
