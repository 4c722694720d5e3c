package dev.cairn.remote;

import com.google.protobuf.ByteString;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.AuthRoleGetResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import java.util.Comparator;
import java.util.Optional;

/** Puts a prefix before the keys of all requests, and removes it from the keys of their responses. Immutable. */
record KeyPrefix(Namespace keys) {
    /** This key means the first key as the start of a range, and no limit as its end. */
    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    @SuppressWarnings("unchecked") // Each message keeps its class.
    <Q> Q add(Q request) {
        return keys.prefix().isEmpty() ? request : (Q) inside(request);
    }

    @SuppressWarnings("unchecked") // Each message keeps its class.
    <R> R remove(R response) {
        return keys.prefix().isEmpty() ? response : (R) outside(response);
    }

    private Object inside(Object request) {
        if (request instanceof RangeRequest range) {
            return keys.inside(range);
        }
        if (request instanceof PutRequest put) {
            return keys.inside(put);
        }
        if (request instanceof DeleteRangeRequest delete) {
            return keys.inside(delete);
        }
        if (request instanceof TxnRequest txn) {
            return keys.inside(txn);
        }
        if (request instanceof WatchRequest watch && watch.hasCreateRequest()) {
            WatchCreateRequest create = watch.getCreateRequest();
            return watch.toBuilder()
                    .setCreateRequest(create.toBuilder()
                            .setKey(keys.inside(create.getKey()))
                            .setRangeEnd(keys.endInside(create.getRangeEnd())))
                    .build();
        }
        if (request instanceof AuthRoleGrantPermissionRequest grant) {
            Permission permission = grant.getPerm();
            return grant.toBuilder()
                    .setPerm(permission.toBuilder()
                            .setKey(permissionStart(permission.getKey(), permission.getRangeEnd()))
                            .setRangeEnd(keys.endInside(permission.getRangeEnd())))
                    .build();
        }
        if (request instanceof AuthRoleRevokePermissionRequest revoke) {
            return revoke.toBuilder()
                    .setKey(permissionStart(revoke.getKey(), revoke.getRangeEnd()))
                    .setRangeEnd(keys.endInside(revoke.getRangeEnd()))
                    .build();
        }
        return request;
    }

    /** A permission from the first key on begins at the prefix itself, like one from {@code etcdctl --prefix}. */
    private ByteString permissionStart(ByteString start, ByteString end) {
        return start.equals(ZERO) && !end.isEmpty() ? keys.prefix() : keys.inside(start);
    }

    private Object outside(Object response) {
        if (response instanceof RangeResponse range) {
            return keys.outside(range);
        }
        if (response instanceof TxnResponse txn) {
            return keys.outside(txn);
        }
        if (response instanceof WatchResponse watch) {
            WatchResponse.Builder moved = watch.toBuilder().clearEvents();
            watch.getEventsList().forEach(event -> moved.addEvents(keys.outside(event)));
            return moved.build();
        }
        if (response instanceof LeaseTimeToLiveResponse lease) {
            return lease.toBuilder()
                    .clearKeys()
                    .addAllKeys(keys.outside(lease.getKeysList()))
                    .build();
        }
        if (response instanceof AuthRoleGetResponse role) {
            AuthRoleGetResponse.Builder visible = role.toBuilder().clearPerm();
            role.getPermList().forEach(permission -> visiblePart(permission).ifPresent(visible::addPerm));
            return visible.build();
        }
        // The client asks for no previous values of its own writes.
        return response;
    }

    /** Cuts a permission to the keys below the prefix. */
    private Optional<Permission> visiblePart(Permission permission) {
        ByteString start = permission.getKey();
        ByteString end = permission.getRangeEnd();
        if (end.isEmpty()) {
            return start.startsWith(keys.prefix())
                    ? Optional.of(
                            permission.toBuilder().setKey(keys.outside(start)).build())
                    : Optional.empty();
        }
        Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
        ByteString first = keys.inside(ZERO);
        ByteString from = order.compare(start, first) < 0 ? first : start;
        if (!from.startsWith(keys.prefix()) || (!end.equals(ZERO) && order.compare(end, from) <= 0)) {
            return Optional.empty();
        }
        return Optional.of(permission.toBuilder()
                .setKey(keys.outside(from))
                .setRangeEnd(!end.equals(ZERO) && end.startsWith(keys.prefix()) ? keys.outside(end) : ZERO)
                .build());
    }
}
