package dev.cairn.member.entry;

import dev.cairn.auth.Operation;
import dev.cairn.proto.etcdserverpb.InternalRaftRequestOrBuilder;

/** The names that etcd's metrics use for the requests that go through the log. Stateless. */
public final class RequestKind {
    private RequestKind() {}

    /** Tests for the most frequent kinds first. */
    public static String of(InternalRaftRequestOrBuilder request) {
        Operation operation = Operation.of(request);
        if (operation == null) {
            return "Unknown";
        }
        return switch (operation) {
            case PUT -> "Put";
            case TXN -> "Txn";
            case DELETE_RANGE -> "DeleteRange";
            case RANGE -> "Range";
            case COMPACT -> "Compaction";
            case LEASE_GRANT -> "LeaseGrant";
            case LEASE_REVOKE -> "LeaseRevoke";
            case LEASE_CHECKPOINT -> "LeaseCheckpoint";
            case ALARM -> "Alarm";
            case AUTHENTICATE -> "Authenticate";
            case AUTH_ENABLE -> "AuthEnable";
            case AUTH_DISABLE -> "AuthDisable";
            case AUTH_STATUS -> "AuthStatus";
            case USER_ADD -> "AuthUserAdd";
            case USER_DELETE -> "AuthUserDelete";
            case USER_CHANGE_PASSWORD -> "AuthUserChangePassword";
            case USER_GRANT_ROLE -> "AuthUserGrantRole";
            case USER_GET -> "AuthUserGet";
            case USER_REVOKE_ROLE -> "AuthUserRevokeRole";
            case ROLE_ADD -> "AuthRoleAdd";
            case ROLE_GRANT_PERMISSION -> "AuthRoleGrantPermission";
            case ROLE_GET -> "AuthRoleGet";
            case ROLE_REVOKE_PERMISSION -> "AuthRoleRevokePermission";
            case ROLE_DELETE -> "AuthRoleDelete";
            case USER_LIST -> "AuthUserList";
            case ROLE_LIST -> "AuthRoleList";
            case CLUSTER_VERSION_SET -> "ClusterVersionSet";
            case CLUSTER_MEMBER_ATTRIBUTES_SET -> "ClusterMemberAttrSet";
            case DOWNGRADE_INFO_SET -> "DowngradeInfoSet";
            default -> "Unknown";
        };
    }
}
