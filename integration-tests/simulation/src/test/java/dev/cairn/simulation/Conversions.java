package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.DeferredRange;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeResponse;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.ResponseOp;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.testing.history.Messages;
import dev.cairn.testing.history.Request;
import dev.cairn.testing.history.Response;
import java.nio.ByteBuffer;
import java.util.Map;

/** Converts between etcd's messages and the requests and responses of histories. Stateless. */
final class Conversions {
    private Conversions() {}

    static InternalRaftRequest.Builder proposal(Request request, long ttlSeconds) {
        InternalRaftRequest.Builder proposal = InternalRaftRequest.newBuilder();
        switch (request) {
            case Request.Put put -> proposal.setPut(Messages.put(put));
            case Request.Delete delete -> proposal.setDeleteRange(Messages.delete(delete));
            case Request.Txn txn -> proposal.setTxn(Messages.txn(txn));
            case Request.Grant grant ->
                proposal.setLeaseGrant(
                        LeaseGrantRequest.newBuilder().setID(grant.lease()).setTTL(ttlSeconds));
            case Request.Revoke revoke ->
                proposal.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(revoke.lease()));
            default -> throw new IllegalArgumentException("not for the log: " + request);
        }
        return proposal;
    }

    static Response response(MessageLite answer) {
        if (answer instanceof PutResponse put) {
            return new Response(put.getHeader().getRevision(), new Response.Done());
        }
        if (answer instanceof DeleteRangeResponse delete) {
            return new Response(delete.getHeader().getRevision(), new Response.Deleted(delete.getDeleted()));
        }
        if (answer instanceof TxnResponse txn) {
            return new Response(txn.getHeader().getRevision(), Messages.decided(txn));
        }
        if (answer instanceof LeaseGrantResponse grant) {
            return new Response(grant.getHeader().getRevision(), new Response.Done());
        }
        if (answer instanceof LeaseRevokeResponse revoke) {
            return new Response(revoke.getHeader().getRevision(), new Response.Done());
        }
        throw new AssertionError("unexpected response: " + answer.getClass());
    }

    static dev.cairn.proto.mvccpb.KeyValue parse(ByteString encoded) {
        return parse(dev.cairn.proto.mvccpb.KeyValue.parser(), encoded);
    }

    static <T> T parse(Parser<T> parser, ByteString encoded) {
        try {
            return parser.parseFrom(encoded);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError("invalid message", e);
        }
    }

    /** Reads the key-values of a response that are still in the store. */
    static MessageLite whole(StoreResponse answer) {
        try (answer) {
            return whole(answer.message(), answer.deferred());
        } catch (KvException e) {
            throw new AssertionError("a response is read at once, so no compaction can end it", e);
        }
    }

    private static MessageLite whole(MessageLite message, Map<MessageLite, DeferredRange> deferred) throws KvException {
        if (message instanceof TxnResponse txn) {
            TxnResponse.Builder all = txn.toBuilder().clearResponses();
            for (ResponseOp op : txn.getResponsesList()) {
                FieldDescriptor kind = ResponseOp.getDescriptor()
                        .findFieldByNumber(op.getResponseCase().getNumber());
                all.addResponsesBuilder().setField(kind, whole((MessageLite) op.getField(kind), deferred));
            }
            return all.build();
        }
        DeferredRange list = deferred.get(message);
        if (list == null) {
            return message;
        }
        ByteBuffer fields = ByteBuffer.allocate(Math.toIntExact(list.encodedBytes()));
        list.read(fields);
        return parse(message.getParserForType(), message.toByteString().concat(ByteString.copyFrom(fields.flip())));
    }

    /** A completion that ignores the result. */
    static <T> Completion<T> unheard() {
        return Completion.of(value -> {}, error -> {});
    }

    /** A proposal to compact the history before this revision. */
    static InternalRaftRequest.Builder compaction(long revision) {
        return InternalRaftRequest.newBuilder()
                .setCompaction(CompactionRequest.newBuilder().setRevision(revision));
    }
}
