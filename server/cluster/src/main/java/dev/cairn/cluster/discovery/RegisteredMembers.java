package dev.cairn.cluster.discovery;

import dev.cairn.member.membership.MemberIdentity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The members that have registered, in the order of registration. More than the cluster needs may register at the same
 * time, so only the first ones count. Not thread-safe.
 */
final class RegisteredMembers {
    /**
     * One registration.
     *
     * @param urls the member as {@code name=url} pairs
     * @param created the revision, or the v2 index, at which the key was created
     */
    record InitialMember(String key, String urls, long created) {
        boolean hasId(long memberId) {
            return key.endsWith("/" + MemberIdentity.hex(memberId));
        }

        boolean hasName() {
            return urls.indexOf('=') >= 0;
        }
    }

    private final long size;
    private final List<InitialMember> registered = new ArrayList<>();
    private long revision;

    /** @param size the number of initial members that the operator has configured */
    RegisteredMembers(long size) {
        this.size = size;
    }

    long size() {
        return size;
    }

    /** The revision, or the v2 index, after which a watch must begin. */
    long revision() {
        return revision;
    }

    void advanceTo(long newRevision) {
        revision = newRevision;
    }

    void add(InitialMember initialMember) {
        registered.add(initialMember);
        registered.sort(Comparator.comparingLong(InitialMember::created));
    }

    boolean hasKey(String key) {
        return registered.stream().anyMatch(initialMember -> initialMember.key().equals(key));
    }

    List<InitialMember> registered() {
        return List.copyOf(registered);
    }

    boolean isComplete() {
        return registered.size() >= size;
    }

    /** Refuses a member if enough others have registered before it. */
    void requireRoomFor(long memberId) throws DiscoveryFailure {
        if (isComplete() && registered.stream().limit(size).noneMatch(initialMember -> initialMember.hasId(memberId))) {
            throw new DiscoveryFailure(DiscoveryFailure.Reason.FULL);
        }
    }

    /** The members that count, in the notation of {@code --initial-cluster}. */
    String initialCluster() {
        return registered.stream().limit(size).map(InitialMember::urls).collect(Collectors.joining(","));
    }
}
