package dev.cairn.member.guard;

import dev.cairn.mvcc.Checksums;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.store.StoreWrites;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The parts of a member's state, by which a difference is named. A position has one byte of the hash of each, so a part
 * that differs goes unnamed once in 256 times.
 */
enum StatePart {
    KEYS("keys (table key)"),
    REVISIONS("the current or the compacted revision (table meta)"),
    LEASES("leases (table lease)"),
    AUTH("whether authentication is on (table auth)"),
    USERS("users (table authUsers)"),
    ROLES("roles (table authRoles)"),
    ALARMS("alarms (table alarm)"),
    MEMBERS("members (table members)");

    private static final StatePart[] ALL = values();
    private static final long BYTE = 0xff;

    private final String text;

    StatePart(String text) {
        this.text = text;
    }

    /** The bytes of all parts. Called on the apply loop. */
    static long bytesOf(StoreWrites store, long membersHash) {
        long bytes = 0;
        for (StatePart part : ALL) {
            long hash = switch (part) {
                case KEYS -> store.keysHash();
                case REVISIONS -> Checksums.mix(store.currentRevision(), Math.max(0, store.compactedRevision()));
                case LEASES -> store.tableHash(Table.LEASE);
                case AUTH -> store.tableHash(Table.AUTH);
                case USERS -> store.tableHash(Table.AUTH_USERS);
                case ROLES -> store.tableHash(Table.AUTH_ROLES);
                case ALARMS -> store.tableHash(Table.ALARM);
                case MEMBERS -> membersHash;
            };
            bytes = bytes << Byte.SIZE | (hash & BYTE);
        }
        return bytes;
    }

    /** Names the parts whose bytes are not zero; empty if there are none. */
    static String describe(long bytes) {
        return IntStream.range(0, ALL.length)
                .filter(i -> (bytes >>> (Byte.SIZE * (ALL.length - 1 - i)) & BYTE) != 0)
                .mapToObj(i -> ALL[i].text)
                .collect(Collectors.joining(", "));
    }
}
