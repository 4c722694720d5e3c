package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.DeferredRange;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.etcdserverpb.CompactionResponse;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RangeStreamResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.ResponseOp;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.serving.WireMessage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Turns the results of the store into the responses of {@code KV}, with the bytes that the generated classes would
 * give. Key-values of a range are copied as they are stored, and never decoded. Each response owns the deferred
 * key-values of its result: those that are read from the store only while the response is sent. Stateless.
 */
final class KvResponses {
    private KvResponses() {}

    /** The response to a {@code Range}. */
    static WireMessage range(ResponseHeader header, RangeResult result, ResponseReservation memory) {
        RangeResponse outline = outline(header, result);
        if (result.deferred() != null) {
            return rangeFields(outline, result).build(outline, memory).omitting(result.keyValueCount());
        }
        ByteString all = keptFields(outline, result.keyValues(), true);
        return WireMessage.ofParts(outline, List.of(all), all.size(), all.size(), memory)
                .omitting(result.keyValueCount());
    }

    /** A part of the response to a {@code RangeStream}. Only the last part has a header. */
    static WireMessage chunk(@Nullable ResponseHeader header, RangeResult result, ResponseReservation memory) {
        RangeResponse outline = outline(header, result);
        return new WireMessage.Builder()
                .addField(RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER, rangeFields(outline, result))
                .build(outline, memory)
                .omitting(result.keyValueCount());
    }

    private static RangeResponse outline(@Nullable ResponseHeader header, RangeResult result) {
        RangeResponse.Builder outline =
                RangeResponse.newBuilder().setMore(result.more()).setCount(result.count());
        return (header == null ? outline : outline.setHeader(header)).build();
    }

    private static WireMessage.Builder rangeFields(RangeResponse outline, RangeResult result) {
        WireMessage.Builder fields = new WireMessage.Builder().add(keptFields(outline, result.keyValues(), false));
        return add(fields, result.deferred())
                .add(outline.toBuilder().clearHeader().build().toByteString());
    }

    /**
     * Encodes the header and the key-values that are in memory.
     *
     * @param withEnd whether to add the fields that follow the key-values
     */
    private static ByteString keptFields(RangeResponse outline, List<ByteString> keyValues, boolean withEnd) {
        int headerBytes = outline.hasHeader()
                ? CodedOutputStream.computeMessageSize(RangeResponse.HEADER_FIELD_NUMBER, outline.getHeader())
                : 0;
        int length = withEnd ? outline.getSerializedSize() : headerBytes;
        for (ByteString keyValue : keyValues) {
            length += CodedOutputStream.computeBytesSize(RangeResponse.KVS_FIELD_NUMBER, keyValue);
        }
        return WireMessage.encode(length, out -> {
            if (outline.hasHeader()) {
                out.writeMessage(RangeResponse.HEADER_FIELD_NUMBER, outline.getHeader());
            }
            for (ByteString keyValue : keyValues) {
                out.writeBytes(RangeResponse.KVS_FIELD_NUMBER, keyValue);
            }
            if (withEnd && outline.getMore()) {
                out.writeBool(RangeResponse.MORE_FIELD_NUMBER, true);
            }
            if (withEnd && outline.getCount() != 0) {
                out.writeInt64(RangeResponse.COUNT_FIELD_NUMBER, outline.getCount());
            }
        });
    }

    /** The response to a put, a deletion, a transaction or a compaction, with this member's header. */
    static WireMessage of(ResponseHeaders headers, StoreResponse result) {
        if (result.postponed() != null) {
            throw new IllegalArgumentException("the ranges of the transaction have not been read");
        }
        MessageLite outline = withHeader(headers, result.message());
        if (result.deferred().isEmpty()) {
            return WireMessage.of(outline, result.memory());
        }
        WireMessage.Builder fields = outline instanceof TxnResponse txn
                ? txnFields(txn, result.deferred())
                : leaf(outline, result.deferred().get(result.message()));
        return fields.build(outline, result.memory());
    }

    private static MessageLite withHeader(ResponseHeaders headers, MessageLite message) {
        if (message instanceof PutResponse put) {
            return put.toBuilder().setHeader(headers.complete(put.getHeader())).build();
        }
        if (message instanceof TxnResponse txn) {
            return txn.toBuilder().setHeader(headers.complete(txn.getHeader())).build();
        }
        if (message instanceof DeleteRangeResponse deletion) {
            return deletion.toBuilder()
                    .setHeader(headers.complete(deletion.getHeader()))
                    .build();
        }
        CompactionResponse compaction = (CompactionResponse) message;
        return compaction.toBuilder()
                .setHeader(headers.complete(compaction.getHeader()))
                .build();
    }

    private static WireMessage.Builder txnFields(TxnResponse txn, Map<MessageLite, DeferredRange> deferred) {
        WireMessage.Builder fields = new WireMessage.Builder()
                .add(txn.toBuilder().clearResponses().build().toByteString());
        for (ResponseOp op : txn.getResponsesList()) {
            WireMessage.Builder inner = switch (op.getResponseCase()) {
                case RESPONSE_RANGE -> leaf(op.getResponseRange(), deferred.get(op.getResponseRange()));
                case RESPONSE_PUT -> leaf(op.getResponsePut(), deferred.get(op.getResponsePut()));
                case RESPONSE_DELETE_RANGE ->
                    leaf(op.getResponseDeleteRange(), deferred.get(op.getResponseDeleteRange()));
                case RESPONSE_TXN -> txnFields(op.getResponseTxn(), deferred);
                case RESPONSE_NOT_SET -> throw new IllegalArgumentException("response of an operation is not set");
            };
            fields.addField(
                    TxnResponse.RESPONSES_FIELD_NUMBER,
                    new WireMessage.Builder().addField(op.getResponseCase().getNumber(), inner));
        }
        return fields;
    }

    /** The list may follow the other fields of its message, because protobuf allows fields in any order. */
    private static WireMessage.Builder leaf(MessageLite message, @Nullable DeferredRange list) {
        return add(new WireMessage.Builder().add(message.toByteString()), list);
    }

    private static WireMessage.Builder add(WireMessage.Builder fields, @Nullable DeferredRange list) {
        return list == null ? fields : fields.add(new Stored(list));
    }

    private record Stored(DeferredRange list) implements WireMessage.Source {
        @Override
        public long size() {
            return list.encodedBytes();
        }

        @Override
        public int bufferBytes() {
            return list.bufferBytes();
        }

        @Override
        public boolean hasMore() {
            return list.hasMore();
        }

        @Override
        public void read(ByteBuffer target) throws IOException {
            try {
                list.read(target);
            } catch (KvException e) {
                throw new IOException("the revision was compacted while the response was sent", e);
            }
        }

        @Override
        public void close() {
            list.close();
        }
    }
}
