package dev.cairn.auth;

import com.google.common.collect.Iterables;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.authpb.Permission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * What a grant does to the permissions of a role, which are sorted by their keys. The rules differ only if another
 * permission of the role has the same key, as a prefix and the single key of that name have.
 */
public enum GrantRule {
    /**
     * Only the first permission with the key is updated, if it has the same range. Otherwise the grant is added, and an
     * earlier permission for its range stays in force.
     */
    ETCD,

    /** The first permission for the same range is updated, wherever it stands. */
    REPLACING;

    private static final Comparator<Permission> BY_KEY = Comparator.comparing(Permission::getKey, KeyRange.KEY_ORDER);

    /** Returns the permissions after the grant. A type that is not in the enumeration is kept as its number. */
    public List<Permission> apply(List<Permission> held, Permission requested) {
        Permission granted = Permission.newBuilder()
                .setPermTypeValue(requested.getPermTypeValue())
                .setKey(requested.getKey())
                .setRangeEnd(requested.getRangeEnd())
                .build();
        List<Permission> result = new ArrayList<>(held);
        int at = Iterables.indexOf(
                held, each -> this == ETCD ? each.getKey().equals(granted.getKey()) : hasSameRange(each, granted));
        if (at >= 0 && hasSameRange(held.get(at), granted)) {
            result.set(at, granted);
            return result;
        }
        result.add(granted);
        switch (this) {
            case ETCD -> GoSort.sort(result, BY_KEY);
            case REPLACING -> result.sort(BY_KEY);
        }
        return result;
    }

    /** Whether the role would keep a right on the granted range that the grant does not give. */
    public boolean leavesOtherRights(List<Permission> held, Permission granted) {
        return granted.getPermType() != Permission.Type.READWRITE
                && apply(held, granted).stream()
                        .anyMatch(each ->
                                hasSameRange(each, granted) && each.getPermTypeValue() != granted.getPermTypeValue());
    }

    /**
     * The types with which a role has exactly the range of a grant. There are several after repeated grants in etcd.
     */
    public static List<Integer> typesOf(List<Permission> held, Permission granted) {
        return held.stream()
                .filter(each -> hasSameRange(each, granted))
                .map(Permission::getPermTypeValue)
                .toList();
    }

    static boolean hasSameRange(Permission one, Permission other) {
        return one.getKey().equals(other.getKey()) && one.getRangeEnd().equals(other.getRangeEnd());
    }
}
