package dev.cairn.auth;

import dev.cairn.proto.etcdserverpb.InternalRaftRequestOrBuilder;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * All operations that can be requested, by RPC or through the log, and who may execute them: the authorization table.
 * It has a row for each RPC and each kind of log entry.
 *
 * <p>Each row has two rules. The first is checked by the member that serves the RPC, right before it answers from its
 * own state or proposes. The second is checked when a log entry is applied, against the users and permissions at that
 * point, so that all members decide alike. What is checked there is not checked earlier: a member that lags would
 * refuse what another has just permitted.
 */
public enum Operation {
    // KV
    RANGE("etcdserverpb.KV/Range", Rule.KEYS, Rule.KEYS),
    RANGE_STREAM("etcdserverpb.KV/RangeStream", Rule.KEYS, Rule.OPEN),
    PUT("etcdserverpb.KV/Put", Rule.OPEN, Rule.KEYS),
    DELETE_RANGE("etcdserverpb.KV/DeleteRange", Rule.OPEN, Rule.KEYS),
    /** A read-only transaction does not go through the log. The member that serves it applies the second rule. */
    TXN("etcdserverpb.KV/Txn", Rule.OPEN, Rule.KEYS),
    COMPACT("etcdserverpb.KV/Compact", Rule.ADMIN, Rule.OPEN),

    // Watch: any client may open the stream; each create request on it is checked.
    WATCH("etcdserverpb.Watch/Watch", Rule.KEYS, Rule.OPEN),

    // Lease
    LEASE_GRANT("etcdserverpb.Lease/LeaseGrant", Rule.AUTHENTICATED, Rule.OPEN),
    LEASE_REVOKE("etcdserverpb.Lease/LeaseRevoke", Rule.AUTHENTICATED, Rule.KEYS),
    LEASE_KEEP_ALIVE("etcdserverpb.Lease/LeaseKeepAlive", Rule.KEYS, Rule.OPEN),
    LEASE_TIME_TO_LIVE("etcdserverpb.Lease/LeaseTimeToLive", Rule.KEYS, Rule.OPEN),
    LEASE_LEASES("etcdserverpb.Lease/LeaseLeases", Rule.KEYS, Rule.OPEN),
    LEASE_CHECKPOINT(null, Rule.OPEN, Rule.OPEN),

    // Cluster
    MEMBER_ADD("etcdserverpb.Cluster/MemberAdd", Rule.ADMIN, Rule.OPEN),
    MEMBER_REMOVE("etcdserverpb.Cluster/MemberRemove", Rule.ADMIN, Rule.OPEN),
    MEMBER_UPDATE("etcdserverpb.Cluster/MemberUpdate", Rule.ADMIN, Rule.OPEN),
    MEMBER_LIST("etcdserverpb.Cluster/MemberList", Rule.NAMED, Rule.OPEN),
    MEMBER_PROMOTE("etcdserverpb.Cluster/MemberPromote", Rule.ADMIN, Rule.OPEN),

    // Maintenance
    ALARM("etcdserverpb.Maintenance/Alarm", Rule.ALARM, Rule.OPEN),
    STATUS("etcdserverpb.Maintenance/Status", Rule.NAMED, Rule.OPEN),
    DEFRAGMENT("etcdserverpb.Maintenance/Defragment", Rule.ADMIN, Rule.OPEN),
    HASH("etcdserverpb.Maintenance/Hash", Rule.ADMIN, Rule.OPEN),
    HASH_KV("etcdserverpb.Maintenance/HashKV", Rule.ADMIN, Rule.OPEN),
    SNAPSHOT("etcdserverpb.Maintenance/Snapshot", Rule.ADMIN, Rule.OPEN),
    MOVE_LEADER("etcdserverpb.Maintenance/MoveLeader", Rule.ADMIN, Rule.OPEN),
    DOWNGRADE("etcdserverpb.Maintenance/Downgrade", Rule.ADMIN, Rule.OPEN),

    // Auth
    AUTH_ENABLE("etcdserverpb.Auth/AuthEnable", Rule.OPEN, Rule.ADMIN),
    AUTH_DISABLE("etcdserverpb.Auth/AuthDisable", Rule.OPEN, Rule.ADMIN),
    AUTH_STATUS("etcdserverpb.Auth/AuthStatus", Rule.OPEN, Rule.OPEN),
    AUTHENTICATE("etcdserverpb.Auth/Authenticate", Rule.OPEN, Rule.OPEN),
    USER_ADD("etcdserverpb.Auth/UserAdd", Rule.OPEN, Rule.ADMIN),
    USER_GET("etcdserverpb.Auth/UserGet", Rule.OPEN, Rule.OWN_USER),
    USER_LIST("etcdserverpb.Auth/UserList", Rule.OPEN, Rule.ADMIN),
    USER_DELETE("etcdserverpb.Auth/UserDelete", Rule.OPEN, Rule.ADMIN),
    USER_CHANGE_PASSWORD("etcdserverpb.Auth/UserChangePassword", Rule.OPEN, Rule.ADMIN),
    USER_GRANT_ROLE("etcdserverpb.Auth/UserGrantRole", Rule.OPEN, Rule.ADMIN),
    USER_REVOKE_ROLE("etcdserverpb.Auth/UserRevokeRole", Rule.OPEN, Rule.ADMIN),
    ROLE_ADD("etcdserverpb.Auth/RoleAdd", Rule.OPEN, Rule.ADMIN),
    ROLE_GET("etcdserverpb.Auth/RoleGet", Rule.OPEN, Rule.OWN_ROLE),
    ROLE_LIST("etcdserverpb.Auth/RoleList", Rule.OPEN, Rule.ADMIN),
    ROLE_DELETE("etcdserverpb.Auth/RoleDelete", Rule.OPEN, Rule.ADMIN),
    ROLE_GRANT_PERMISSION("etcdserverpb.Auth/RoleGrantPermission", Rule.OPEN, Rule.ADMIN),
    ROLE_REVOKE_PERMISSION("etcdserverpb.Auth/RoleRevokePermission", Rule.OPEN, Rule.ADMIN),

    // Calls that etcd does not have. Those with keys are checked as the range that they read.
    USAGE("cairnpb.Admin/Usage", Rule.KEYS, Rule.OPEN),
    BROWSE("cairnpb.Admin/Browse", Rule.KEYS, Rule.OPEN),
    SEARCH("cairnpb.Admin/Search", Rule.KEYS, Rule.OPEN),
    HISTORY("cairnpb.Admin/History", Rule.KEYS, Rule.OPEN),
    QUOTA_LIST("cairnpb.Admin/QuotaList", Rule.AUTHENTICATED, Rule.OPEN),
    QUOTA_SET("cairnpb.Admin/QuotaSet", Rule.ADMIN, Rule.OPEN),
    AUDIT_TAIL("cairnpb.Admin/AuditTail", Rule.ADMIN, Rule.OPEN),
    MEMBERS_DECLARE("cairnpb.Admin/MembersDeclare", Rule.ADMIN, Rule.OPEN),
    /** Open, so that a deployment without root's password can tell that it has nothing to change. */
    MEMBERS_COMPARE("cairnpb.Admin/MembersCompare", Rule.OPEN, Rule.OPEN),
    IDENTITY("cairnpb.Admin/Identity", Rule.NAMED, Rule.OPEN),
    OVERVIEW("cairnpb.Admin/Overview", Rule.AUTHENTICATED, Rule.OPEN),
    REVISION_TIMES("cairnpb.Admin/RevisionTimes", Rule.AUTHENTICATED, Rule.OPEN),
    /** Open, because a login needs a quorum. The response has more detail for those who may call the next two. */
    DIAGNOSE("cairnpb.Admin/Diagnose", Rule.OPEN, Rule.OPEN),
    EVENTS("cairnpb.Admin/Events", Rule.AUTHENTICATED, Rule.OPEN),
    CLIENTS("cairnpb.Admin/Clients", Rule.ADMIN, Rule.OPEN),
    TIMELINE("cairnpb.Admin/Timeline", Rule.AUTHENTICATED, Rule.OPEN),

    // Entries that members propose by themselves.
    CLUSTER_VERSION_SET(null, Rule.OPEN, Rule.OPEN),
    CLUSTER_MEMBER_ATTRIBUTES_SET(null, Rule.OPEN, Rule.OPEN),
    DOWNGRADE_INFO_SET(null, Rule.OPEN, Rule.OPEN),
    DOWNGRADE_VERSION_TEST(null, Rule.OPEN, Rule.OPEN);

    /** Who may execute an operation. */
    enum Rule {
        /** Not checked here. */
        OPEN,
        /**
         * Every user, and every certificate with a common name. Health checks, such as those of kubeadm, make these
         * calls with a certificate for which no user exists.
         */
        NAMED,
        /** Every user that exists. */
        AUTHENTICATED,
        /** Users with role root. */
        ADMIN,
        /** Users with role root, and the user named in the request. */
        OWN_USER,
        /** Users with role root, and users that have the role named in the request. */
        OWN_ROLE,
        /** Listing alarms is {@link #NAMED}; only users with role root may change them. */
        ALARM,
        /**
         * Users that may read or write, as the operation requires, the keys named in the request or attached to the
         * leases named in it.
         */
        KEYS,
    }

    private static final Map<String, Operation> BY_RPC = new HashMap<>();

    static {
        for (Operation operation : values()) {
            if (operation.rpc != null) {
                BY_RPC.put(operation.rpc, operation);
            }
        }
    }

    private final @Nullable String rpc;
    private final Rule onServe;
    private final Rule onApply;

    Operation(@Nullable String rpc, Rule onServe, Rule onApply) {
        this.rpc = rpc;
        this.onServe = onServe;
        this.onApply = onApply;
    }

    Rule onServe() {
        return onServe;
    }

    Rule onApply() {
        return onApply;
    }

    /**
     * Whether a call can be checked as soon as its request arrives. Calls that name keys cannot: they must be checked
     * after they have waited for their turn.
     */
    public boolean isCheckedOnArrival() {
        return onServe != Rule.OPEN && onServe != Rule.KEYS;
    }

    /**
     * Whether only root may make this change, and no member checks that when it is applied. It needs a quorum anyway,
     * so the member that serves it catches up before its check.
     */
    public boolean changesCluster() {
        return switch (this) {
            case COMPACT,
                    MEMBER_ADD,
                    MEMBER_REMOVE,
                    MEMBER_UPDATE,
                    MEMBER_PROMOTE,
                    ALARM,
                    DOWNGRADE,
                    QUOTA_SET,
                    MEMBERS_DECLARE -> true;
            default -> false;
        };
    }

    /** Whether this is an entry of the Auth service that only root may propose. */
    public boolean administersUsers() {
        return onApply == Rule.ADMIN;
    }

    /** The operation of a gRPC method, given its full name, service/method; null for a method of another API. */
    public static @Nullable Operation ofRpc(String fullMethodName) {
        return BY_RPC.get(fullMethodName);
    }

    /** The operation of a log entry; null if it is unknown. The most common ones are tested first. */
    public static @Nullable Operation of(InternalRaftRequestOrBuilder request) {
        if (request.hasPut()) {
            return PUT;
        }
        if (request.hasTxn()) {
            return TXN;
        }
        if (request.hasDeleteRange()) {
            return DELETE_RANGE;
        }
        if (request.hasRange()) {
            return RANGE;
        }
        if (request.hasLeaseGrant()) {
            return LEASE_GRANT;
        }
        if (request.hasLeaseRevoke()) {
            return LEASE_REVOKE;
        }
        if (request.hasLeaseCheckpoint()) {
            return LEASE_CHECKPOINT;
        }
        if (request.hasCompaction()) {
            return COMPACT;
        }
        if (request.hasAlarm()) {
            return ALARM;
        }
        if (request.hasClusterVersionSet()) {
            return CLUSTER_VERSION_SET;
        }
        if (request.hasClusterMemberAttrSet()) {
            return CLUSTER_MEMBER_ATTRIBUTES_SET;
        }
        if (request.hasDowngradeInfoSet()) {
            return DOWNGRADE_INFO_SET;
        }
        if (request.hasDowngradeVersionTest()) {
            return DOWNGRADE_VERSION_TEST;
        }
        return ofAuth(request);
    }

    private static @Nullable Operation ofAuth(InternalRaftRequestOrBuilder request) {
        if (request.hasAuthenticate()) {
            return AUTHENTICATE;
        }
        if (request.hasAuthEnable()) {
            return AUTH_ENABLE;
        }
        if (request.hasAuthDisable()) {
            return AUTH_DISABLE;
        }
        if (request.hasAuthStatus()) {
            return AUTH_STATUS;
        }
        if (request.hasAuthUserAdd()) {
            return USER_ADD;
        }
        if (request.hasAuthUserDelete()) {
            return USER_DELETE;
        }
        if (request.hasAuthUserGet()) {
            return USER_GET;
        }
        if (request.hasAuthUserChangePassword()) {
            return USER_CHANGE_PASSWORD;
        }
        if (request.hasAuthUserGrantRole()) {
            return USER_GRANT_ROLE;
        }
        if (request.hasAuthUserRevokeRole()) {
            return USER_REVOKE_ROLE;
        }
        if (request.hasAuthUserList()) {
            return USER_LIST;
        }
        if (request.hasAuthRoleList()) {
            return ROLE_LIST;
        }
        if (request.hasAuthRoleAdd()) {
            return ROLE_ADD;
        }
        if (request.hasAuthRoleDelete()) {
            return ROLE_DELETE;
        }
        if (request.hasAuthRoleGet()) {
            return ROLE_GET;
        }
        if (request.hasAuthRoleGrantPermission()) {
            return ROLE_GRANT_PERMISSION;
        }
        return request.hasAuthRoleRevokePermission() ? ROLE_REVOKE_PERMISSION : null;
    }
}
