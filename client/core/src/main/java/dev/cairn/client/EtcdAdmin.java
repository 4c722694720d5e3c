package dev.cairn.client;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Administers a cluster, with the login, the timeout and the errors of its {@link EtcdClient}. Once authentication is
 * on, most calls need the role {@code root}. A change whose outcome is unknown is never repeated. IDs are unsigned.
 * Thread-safe.
 *
 * <p>Some calls concern the <em>member in use</em>, which the client chooses. To address a certain member, connect a
 * client to its endpoint alone.
 */
public interface EtcdAdmin {
    /**
     * An entry in the list of members.
     *
     * @param name empty until the member has started
     */
    record Member(long id, String name, List<String> peerUrls, List<String> clientUrls, boolean isLearner) {
        /** Copies the lists. */
        public Member {
            peerUrls = List.copyOf(peerUrls);
            clientUrls = List.copyOf(clientUrls);
        }
    }

    /**
     * What {@code etcdctl endpoint status} shows of one member.
     *
     * @param leaderId 0 if the member knows no leader
     * @param storeBytes the size of the store's file
     * @param storeBytesInUse the part of that size that a defragmentation would leave
     * @param errors alarms and other troubles, as text
     */
    record MemberStatus(
            long clusterId,
            long memberId,
            long leaderId,
            String version,
            long revision,
            long raftTerm,
            long raftIndex,
            long raftAppliedIndex,
            long storeBytes,
            long storeBytesInUse,
            boolean isLearner,
            List<String> errors) {
        /** Copies the list. */
        public MemberStatus {
            errors = List.copyOf(errors);
        }
    }

    /** An alarm, and the member that it is about. */
    record Alarm(long memberId, Type type) {
        /** The cause of an alarm. */
        public enum Type {
            /** The store has reached its quota. */
            NO_SPACE,
            /** The member's store differs from the others, or is damaged. */
            CORRUPT,
            /** A cause that this client does not know, and cannot disarm. */
            UNKNOWN
        }
    }

    /** What a role may do with keys. */
    enum Access {
        /** The role may read and watch. */
        READ,
        /** The role may write and delete. */
        WRITE,
        /** The role may read, watch, write and delete. */
        READ_WRITE
    }

    /** The access of a role to a range. */
    record Permission(KeyRange keys, Access access) {}

    /** Lists the members. This needs a quorum. */
    List<Member> members();

    /** Adds a member that does not vote yet, and returns its ID. Start it, and then {@link #promote} it. */
    long addLearner(List<String> peerUrls);

    /**
     * Adds a member that counts for the quorum at once, and returns its ID. A cluster of one member stops serving until
     * the new one runs, so prefer {@link #addLearner}.
     */
    long addVoter(List<String> peerUrls);

    /** Lets a learner vote. The call waits within the timeout until the learner has caught up. */
    void promote(long memberId);

    /** Changes the URLs at which the other members reach the given member. */
    void updateMember(long memberId, List<String> peerUrls);

    /** Removes a member for good. If that member is running, it stops. */
    void removeMember(long memberId);

    /** Makes this member the leader. The call is {@code REFUSED} unless the member in use leads. */
    void moveLeader(long memberId);

    /** Describes the member in use. This needs no quorum, unless the client has to log in. */
    MemberStatus status();

    /** Gives the free space in the store of the member in use back to the file system. Allow a long timeout. */
    void defragment();

    /** Lists the active alarms of all members. */
    List<Alarm> alarms();

    /** Clears an alarm. The alarm is raised again if its cause remains. */
    void disarm(Alarm alarm);

    /** Returns whether the cluster demands a login. */
    boolean isAuthEnabled();

    /** Makes the cluster demand a login. The user {@code root} must exist, and have the role {@code root}. */
    void enableAuth();

    /** Lets everybody do everything. Users and roles stay. */
    void disableAuth();

    /** Lists the names of the users. */
    List<String> users();

    /** Adds a user without roles. */
    void addUser(String user, String password);

    /** Adds a user who logs in only by the common name of a client certificate. */
    void addUserWithoutPassword(String user);

    /** Sets a user's password. */
    void changePassword(String user, String password);

    /** Deletes a user. */
    void deleteUser(String user);

    /** Lists the roles of a user. */
    List<String> rolesOf(String user);

    /** Gives a role to a user. */
    void grantRole(String user, String role);

    /** Takes a role from a user. */
    void revokeRole(String user, String role);

    /** Lists the names of the roles. */
    List<String> roles();

    /** Adds a role without permissions. */
    void addRole(String role);

    /** Deletes a role, and takes it from its users. */
    void deleteRole(String role);

    /** Lists the permissions of a role. A client with a key prefix sees only their parts below that prefix. */
    List<Permission> permissionsOf(String role);

    /**
     * Gives a role access to keys, in place of the access that it had for exactly this range. The client's key prefix
     * applies.
     */
    void grantPermission(String role, KeyRange keys, Access access);

    /** Takes from a role the permission that was granted for exactly this range. */
    void revokePermission(String role, KeyRange keys);

    /**
     * Streams a snapshot of the whole store to a file, whatever the client's key prefix, and returns its size in bytes.
     * The member in use first catches up with the leader. The file is replaced only once the snapshot is complete,
     * matches its SHA-256 hash and is synced. The timeout applies to each chunk.
     *
     * @throws IOException if the file cannot be written, or the hash differs
     */
    long snapshot(Path file) throws IOException, InterruptedException;
}
