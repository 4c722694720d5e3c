package dev.cairn.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGetRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGetRequest;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseLeasesRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a caller may execute a request. {@link Operation} has the rules; only this class traverses a request
 * and checks each key range in it. Thread-safe: it is stateless, and checks an entire request against one snapshot.
 *
 * <p>With auth disabled everything is permitted.
 */
public final class RequestAuthorizer {
    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    private final LeaseKeys leaseKeys;

    public RequestAuthorizer(LeaseKeys leaseKeys) {
        this.leaseKeys = leaseKeys;
    }

    /**
     * Checks an RPC request: right before it is proposed or, if this member answers it, after it has waited for its
     * turn.
     *
     * @param request the message of the RPC; for a watch, each request of the stream
     * @return the reason for refusing it, null when it is permitted
     */
    public @Nullable AuthError onServe(AuthSnapshot snapshot, AuthInfo who, Operation operation, Message request) {
        return check(snapshot, who, operation, operation.onServe(), request);
    }

    /**
     * Checks a read-only transaction, which this member answers, after it has waited for its turn.
     *
     * @return the reason for refusing it, null when it is permitted
     */
    public @Nullable AuthError onReadOnlyTxn(AuthSnapshot snapshot, AuthInfo who, TxnRequest request) {
        return snapshot.isEnabled() ? keys(snapshot, who, request) : null;
    }

    /**
     * Checks the keys on which a running call depends: those that a watcher reads, or the one that a waiting lock has
     * written.
     *
     * @return the reason for ending the call, null when it is permitted
     */
    public @Nullable AuthError onReview(AuthSnapshot snapshot, AuthInfo who, KeyRange range, boolean write) {
        return write ? snapshot.refusalToWrite(who, range) : snapshot.refusalToRead(who, range);
    }

    /**
     * Checks a log entry when it is applied, using the identity in its header.
     *
     * @return the reason for refusing it, null when it is permitted
     */
    public @Nullable AuthError onApply(AuthSnapshot snapshot, InternalRaftRequest request) {
        if (!snapshot.isEnabled()) {
            return null;
        }
        Operation operation = Operation.of(request);
        if (operation == null) {
            return null;
        }
        AuthInfo who = request.hasHeader()
                ? new AuthInfo(
                        request.getHeader().getUsername(), request.getHeader().getAuthRevision())
                : AuthInfo.NONE;
        return check(snapshot, who, operation, operation.onApply(), payload(operation, request));
    }

    /** The part of a log entry that its rule examines; the entry itself if the rule examines nothing. */
    private static Message payload(Operation operation, InternalRaftRequest request) {
        return switch (operation) {
            case PUT -> request.getPut();
            case TXN -> request.getTxn();
            case DELETE_RANGE -> request.getDeleteRange();
            case RANGE -> request.getRange();
            case LEASE_REVOKE -> request.getLeaseRevoke();
            case USER_GET -> request.getAuthUserGet();
            case ROLE_GET -> request.getAuthRoleGet();
            default -> request;
        };
    }

    private @Nullable AuthError check(
            AuthSnapshot snapshot, AuthInfo who, Operation operation, Operation.Rule rule, Message request) {
        if (!snapshot.isEnabled()) {
            return null;
        }
        return switch (rule) {
            case OPEN -> null;
            case NAMED -> snapshot.refusalUnlessNamed(who);
            case AUTHENTICATED -> snapshot.refusalUnlessAuthenticated(who);
            case ADMIN -> snapshot.refusalUnlessRoot(who);
            case OWN_USER -> {
                AuthError refusal = snapshot.refusalUnlessRoot(who);
                boolean concernsCaller =
                        ((AuthUserGetRequest) request).getName().equals(who.username());
                yield concernsCaller ? null : refusal;
            }
            case OWN_ROLE -> {
                AuthError refusal = snapshot.refusalUnlessRoot(who);
                boolean concernsCaller = snapshot.hasRole(who.username(), ((AuthRoleGetRequest) request).getRole());
                yield concernsCaller ? null : refusal;
            }
            case ALARM ->
                ((AlarmRequest) request).getAction() == AlarmRequest.AlarmAction.GET
                        ? snapshot.refusalUnlessNamed(who)
                        : snapshot.refusalUnlessRoot(who);
            case KEYS -> keys(snapshot, who, request);
        };
    }

    /** Checks every key range of the request, however deeply nested. */
    private @Nullable AuthError keys(AuthSnapshot snapshot, AuthInfo who, Message request) {
        if (request instanceof RangeRequest range) {
            return snapshot.refusalToRead(who, KeyRange.of(range.getKey(), range.getRangeEnd()));
        }
        if (request instanceof PutRequest put) {
            return put(snapshot, who, put, new HashSet<>());
        }
        if (request instanceof DeleteRangeRequest delete) {
            KeyRange range = KeyRange.of(delete.getKey(), delete.getRangeEnd());
            AuthError refusal = snapshot.refusalToWrite(who, range);
            return refusal == null && delete.getPrevKv() ? snapshot.refusalToRead(who, range) : refusal;
        }
        if (request instanceof TxnRequest txn) {
            return txn(snapshot, who, txn, new HashSet<>());
        }
        if (request instanceof WatchRequest watch) {
            return watch.hasCreateRequest() ? watch(snapshot, who, watch.getCreateRequest()) : null;
        }
        if (request instanceof LeaseRevokeRequest revoke) {
            return attached(snapshot, who, revoke.getID(), true);
        }
        if (request instanceof LeaseKeepAliveRequest keepAlive) {
            AuthError refusal = snapshot.refusalUnlessAuthenticated(who);
            return refusal == null ? attached(snapshot, who, keepAlive.getID(), true) : refusal;
        }
        if (request instanceof LeaseTimeToLiveRequest timeToLive) {
            AuthError refusal = snapshot.refusalUnlessAuthenticated(who);
            return refusal == null && timeToLive.getKeys()
                    ? attached(snapshot, who, timeToLive.getID(), false)
                    : refusal;
        }
        if (request instanceof LeaseLeasesRequest) {
            return leases(snapshot, who);
        }
        throw new IllegalArgumentException(
                "unexpected request type: " + request.getClass().getName());
    }

    /** @param leases those that the request's earlier puts have checked, which can mean reading all their keys */
    private @Nullable AuthError put(AuthSnapshot snapshot, AuthInfo who, PutRequest put, Set<Long> leases) {
        KeyRange key = KeyRange.single(put.getKey());
        AuthError refusal = snapshot.refusalToWrite(who, key);
        if (refusal == null && put.getLease() != 0 && leases.add(put.getLease())) {
            // Attaching a key to a lease requires write permission on all keys of the lease, like revoking it: the
            // lease deletes its keys when it ends.
            refusal = attached(snapshot, who, put.getLease(), true);
        }
        return refusal == null && put.getPrevKv() ? snapshot.refusalToRead(who, key) : refusal;
    }

    private @Nullable AuthError txn(AuthSnapshot snapshot, AuthInfo who, TxnRequest txn, Set<Long> leases) {
        for (Compare compare : txn.getCompareList()) {
            AuthError refusal = snapshot.refusalToRead(who, KeyRange.of(compare.getKey(), compare.getRangeEnd()));
            if (refusal != null) {
                return refusal;
            }
        }
        // Both branches are checked: it is not known which one will run, and a refusal must not reveal it.
        AuthError refusal = branch(snapshot, who, txn.getSuccessList(), leases);
        return refusal == null ? branch(snapshot, who, txn.getFailureList(), leases) : refusal;
    }

    private @Nullable AuthError branch(
            AuthSnapshot snapshot, AuthInfo who, List<RequestOp> operations, Set<Long> leases) {
        for (RequestOp operation : operations) {
            AuthError refusal = switch (operation.getRequestCase()) {
                case REQUEST_RANGE -> keys(snapshot, who, operation.getRequestRange());
                case REQUEST_PUT -> put(snapshot, who, operation.getRequestPut(), leases);
                case REQUEST_DELETE_RANGE -> keys(snapshot, who, operation.getRequestDeleteRange());
                case REQUEST_TXN -> txn(snapshot, who, operation.getRequestTxn(), leases);
                // Refused as malformed elsewhere.
                case REQUEST_NOT_SET -> null;
            };
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    private static @Nullable AuthError watch(AuthSnapshot snapshot, AuthInfo who, WatchCreateRequest create) {
        // An empty key means the lowest key, as in the watch itself.
        ByteString key = create.getKey().isEmpty() ? ZERO : create.getKey();
        return snapshot.refusalToRead(who, KeyRange.of(key, create.getRangeEnd()));
    }

    private @Nullable AuthError leases(AuthSnapshot snapshot, AuthInfo who) {
        if (snapshot.refusalUnlessRoot(who) == null) {
            return null;
        }
        AuthError refusal = snapshot.refusalUnlessAuthenticated(who);
        for (long lease : refusal == null ? leaseKeys.leases() : new long[0]) {
            refusal = attached(snapshot, who, lease, false);
            if (refusal != null) {
                return refusal;
            }
        }
        return refusal;
    }

    private @Nullable AuthError attached(AuthSnapshot snapshot, AuthInfo who, long lease, boolean write) {
        // The most common case; it avoids checking each key of the lease.
        if (snapshot.refusalUnlessRoot(who) == null) {
            return null;
        }
        // Listing the keys reads the store. The bounds only permit what each key would, so all members decide alike.
        KeyRange bounds = leaseKeys.keyBounds(lease);
        if (bounds != null
                && (write ? snapshot.refusalToWrite(who, bounds) : snapshot.refusalToRead(who, bounds)) == null) {
            return null;
        }
        List<ByteString> keys = leaseKeys.attachedKeys(lease);
        return keys == null ? AuthError.LEASE_KEYS_UNKNOWN : each(snapshot, who, keys, write);
    }

    /** Checks the keys of a lease as they are returned, by the rule for the request that asks for them. */
    public @Nullable AuthError onAttachedKeys(AuthSnapshot snapshot, AuthInfo who, List<ByteString> keys) {
        return snapshot.refusalUnlessRoot(who) == null ? null : each(snapshot, who, keys, false);
    }

    private static @Nullable AuthError each(AuthSnapshot snapshot, AuthInfo who, List<ByteString> keys, boolean write) {
        for (ByteString key : keys) {
            KeyRange range = KeyRange.single(key);
            AuthError refusal = write ? snapshot.refusalToWrite(who, range) : snapshot.refusalToRead(who, range);
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }
}
