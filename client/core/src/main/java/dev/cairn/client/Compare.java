package dev.cairn.client;

import java.nio.charset.StandardCharsets;

/** A condition of a {@link Txn}. Immutable. */
public sealed interface Compare {
    /** The key exists. */
    static Compare exists(String key) {
        return new OfField(key, Field.VERSION, Relation.GREATER, 0);
    }

    /** The key does not exist. */
    static Compare absent(String key) {
        return new OfField(key, Field.VERSION, Relation.EQUAL, 0);
    }

    /** Nobody has written or deleted the key since this version. */
    static Compare unchanged(KeyValue read) {
        return new OfField(read.key(), Field.MOD_REVISION, Relation.EQUAL, read.modRevision());
    }

    /** The key exists and has this value. */
    static Compare hasValue(String key, String value) {
        // A put writes an unpaired surrogate as a question mark, so it must not count as an escaped byte here.
        return hasBytes(key, value.getBytes(StandardCharsets.UTF_8));
    }

    /** The key exists and has this binary value. */
    static Compare hasBytes(String key, byte[] value) {
        return ofBytes(key, Relation.EQUAL, value);
    }

    /** The key exists, and its value has this relation to the given one in the order of bytes. */
    static Compare ofBytes(String key, Relation relation, byte[] value) {
        return new OfValue(key, relation, Keys.of(value));
    }

    /** The numbers of a {@link KeyValue}. All are 0 for a key that does not exist. */
    enum Field {
        /** See {@link KeyValue#version}. */
        VERSION,
        /** See {@link KeyValue#createRevision}. */
        CREATE_REVISION,
        /** See {@link KeyValue#modRevision}. */
        MOD_REVISION,
        /** See {@link KeyValue#lease}. */
        LEASE
    }

    /** The relation of the stored operand, on the left, to the given operand. */
    enum Relation {
        /** {@code ==} */
        EQUAL,
        /** {@code !=} */
        NOT_EQUAL,
        /** {@code <} */
        LESS,
        /** {@code >} */
        GREATER
    }

    /** Compares a number of the key. */
    record OfField(String key, Field field, Relation relation, long number) implements Compare {}

    /**
     * Compares the value in the order of bytes. The condition is false if the key does not exist.
     *
     * @param value text, or other bytes in the notation of {@link Keys}
     */
    record OfValue(String key, Relation relation, String value) implements Compare {}
}
