package dev.cairn.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/** An operation of a {@link Txn}. Immutable. */
public sealed interface Op extends TxnStep {
    /** Writes a key. */
    static Put put(String key, String value) {
        return new Put(key, value.getBytes(UTF_8), 0, Optional.empty());
    }

    /** Writes a key. */
    static Put put(String key, byte[] value) {
        return new Put(key, value.clone(), 0, Optional.empty());
    }

    /** Deletes a key. */
    static Delete delete(String key) {
        return new Delete(KeyRange.key(key));
    }

    /** Deletes keys. */
    static Delete delete(KeyRange keys) {
        return new Delete(keys);
    }

    /** Reads as {@link EtcdClient#get(Query)} does, including what earlier operations have written. */
    static Get get(Query query) {
        return new Get(query);
    }

    /** See {@link Op#put(String, String)}. */
    final class Put implements Op {
        private final String key;
        private final byte[] value;
        private final long lease;
        private final Optional<Duration> ttl;

        private Put(String key, byte[] value, long lease, Optional<Duration> ttl) {
            this.key = Objects.requireNonNull(key, "key");
            this.value = value;
            this.lease = lease;
            this.ttl = ttl;
        }

        /** Returns the same write for a key that is deleted when the lease ends. */
        public Put with(Lease owner) {
            return withLease(owner.id());
        }

        /**
         * Attaches the key like {@link #with}, to a lease that is known by its {@linkplain Leases ID}. The ID 0 means
         * no lease.
         */
        public Put withLease(long id) {
            return new Put(key, value, id, Optional.empty());
        }

        /**
         * Returns the same write for a key that is deleted after this time, whatever becomes of its writer. The key
         * gets a lease that nobody renews, in place of any other. The time is rounded up to whole seconds and to the
         * cluster's least TTL, two seconds by default. A change of leader can extend it. Keys that are written at a
         * high rate share leases, and may last a tenth or two seconds longer.
         */
        public Put expireAfter(Duration time) {
            if (time.isNegative() || time.isZero()) {
                throw new IllegalArgumentException("the TTL must be positive: " + time);
            }
            return new Put(key, value, 0, Optional.of(time));
        }

        /** Returns the time that was given to {@link #expireAfter}, if any. */
        public Optional<Duration> ttl() {
            return ttl;
        }

        /** Returns the key to write. */
        public String key() {
            return key;
        }

        /** Returns the value as a read-only buffer. */
        public ByteBuffer value() {
            return ByteBuffer.wrap(value).asReadOnlyBuffer();
        }

        /** Returns the ID of the lease, or 0 if there is none. */
        public long lease() {
            return lease;
        }
    }

    /** See {@link Op#delete(KeyRange)}. */
    record Delete(KeyRange keys) implements Op {}

    /** See {@link Op#get}. */
    record Get(Query query) implements Op {}
}
