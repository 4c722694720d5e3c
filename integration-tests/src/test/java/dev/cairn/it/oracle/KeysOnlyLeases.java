package dev.cairn.it.oracle;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RangeStreamResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Adds the leases that etcd 3.7 omits from keys-only ranges, so that ours can be compared. They come from etcd itself:
 * from full ranges at the revisions that the call has seen. Serves one call, before the next one is made.
 */
final class KeysOnlyLeases {
    private record Version(ByteString key, long modRevision) {}

    private final Peer etcd;
    private final Call call;
    private final Map<Version, Long> leases = new HashMap<>();

    KeysOnlyLeases(Peer etcd, Call call) {
        this.etcd = etcd;
        this.call = call;
    }

    /** Returns etcd's outcome of the call, with the leases. */
    Outcome addTo(Outcome outcome) {
        List<Message> messages = new ArrayList<>();
        for (Message message : outcome.messages()) {
            Message.Builder builder = message.toBuilder();
            if (call.request() instanceof RangeRequest range && builder instanceof RangeResponse.Builder response) {
                add(range, response, 0);
            } else if (call.request() instanceof RangeRequest range
                    && builder instanceof RangeStreamResponse.Builder chunk
                    && chunk.hasRangeResponse()) {
                add(range, chunk.getRangeResponseBuilder(), 0);
            } else if (call.request() instanceof TxnRequest txn && builder instanceof TxnResponse.Builder response) {
                add(txn, response);
            }
            messages.add(builder.build());
        }
        return new Outcome(messages, outcome.status());
    }

    private void add(TxnRequest request, TxnResponse.Builder response) {
        long txnRevision = response.getHeader().getRevision();
        for (ExecutedOperation executed : ExecutedOperation.of(request, response)) {
            RequestOp operation = executed.request();
            if (operation.hasRequestRange()) {
                add(operation.getRequestRange(), executed.result().getResponseRangeBuilder(), txnRevision);
            } else if (operation.hasRequestPut() && !operation.getRequestPut().getIgnoreLease()) {
                // A later operation may delete the key, and then no revision shows this version.
                leases.put(
                        new Version(operation.getRequestPut().getKey(), txnRevision),
                        operation.getRequestPut().getLease());
            }
        }
    }

    /** @param txnRevision the revision after the transaction that contains the range; 0 outside of one */
    private void add(RangeRequest request, RangeResponse.Builder response, long txnRevision) {
        if (!request.getKeysOnly()) {
            return;
        }
        for (KeyValue.Builder keyValue : response.getKvsBuilderList()) {
            Version version = new Version(keyValue.getKey(), keyValue.getModRevision());
            if (!leases.containsKey(version)) {
                read(request, request.getRevision());
            }
            if (!leases.containsKey(version) && txnRevision != 0) {
                // The transaction has changed the key after the range, or has written it with its previous lease.
                read(request, txnRevision - 1).stream()
                        .filter(before -> before.getKey().equals(version.key()))
                        .forEach(before -> leases.putIfAbsent(version, before.getLease()));
            }
            Long lease = leases.get(version);
            if (lease == null) {
                throw new AssertionError("etcd has no " + version + " after " + call);
            }
            keyValue.setLease(lease);
        }
    }

    private List<KeyValue> read(RangeRequest request, long revision) {
        RangeRequest full = RangeRequest.newBuilder()
                .setKey(request.getKey())
                .setRangeEnd(request.getRangeEnd())
                .setRevision(revision)
                .build();
        Outcome outcome = etcd.call(new Call(Rpc.RANGE, full, call.speaker()));
        if (!outcome.succeeded()) {
            throw new AssertionError("cannot read the leases after " + call + ": " + outcome);
        }
        List<KeyValue> keyValues = ((RangeResponse) outcome.messages().get(0)).getKvsList();
        keyValues.forEach(each -> leases.put(new Version(each.getKey(), each.getModRevision()), each.getLease()));
        return keyValues;
    }
}
