package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.cairn.mvcc.range.DeferredRange;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RangeStreamResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A {@code RangeResponse} to be sent, alone or as a {@code RangeStreamResponse}. Its key-values are already encoded:
 * they are copied after their tags and never decoded.
 */
final class EncodedRange implements EncodedResponse {
    /** Encodes responses. It never has to decode one. */
    static final Encoder<EncodedRange> MARSHALLER = EncodedRangeStream::new;

    private final @Nullable ResponseHeader header;
    private final RangeResult result;
    private final boolean inStream;
    private final int headerSize;
    private final int endSize;
    private final long responseSize;

    private EncodedRange(@Nullable ResponseHeader header, RangeResult result, boolean inStream) {
        this.header = header;
        this.result = result;
        this.inStream = inStream;
        headerSize =
                header == null ? 0 : CodedOutputStream.computeMessageSize(RangeResponse.HEADER_FIELD_NUMBER, header);
        endSize = endSize(result);
        long fields = 0;
        for (ByteString keyValue : result.keyValues()) {
            fields += CodedOutputStream.computeBytesSize(RangeResponse.KVS_FIELD_NUMBER, keyValue);
        }
        DeferredRange deferred = result.deferred();
        responseSize = headerSize + endSize + fields + (deferred == null ? 0 : deferred.encodedBytes());
    }

    /** The response to a {@code Range}. */
    static EncodedRange whole(ResponseHeader header, RangeResult result) {
        return new EncodedRange(header, result, false);
    }

    /** A part of the response to a {@code RangeStream}. Only the last part has a header. */
    static EncodedRange chunk(@Nullable ResponseHeader header, RangeResult result) {
        return new EncodedRange(header, result, true);
    }

    private static int endSize(RangeResult result) {
        int size = 0;
        if (result.more()) {
            size += CodedOutputStream.computeBoolSize(RangeResponse.MORE_FIELD_NUMBER, true);
        }
        if (result.count() != 0) {
            size += CodedOutputStream.computeInt64Size(RangeResponse.COUNT_FIELD_NUMBER, result.count());
        }
        return size;
    }

    RangeResult result() {
        return result;
    }

    /** The length of the message's part before the key-values. */
    int beginSize() {
        return (int) (encodedSize() - responseSize) + headerSize;
    }

    void writeBegin(CodedOutputStream out) throws IOException {
        if (inStream) {
            out.writeTag(RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            out.writeUInt32NoTag((int) responseSize);
        }
        if (header != null) {
            out.writeMessage(RangeResponse.HEADER_FIELD_NUMBER, header);
        }
    }

    void writeEnd(CodedOutputStream out) throws IOException {
        if (result.more()) {
            out.writeBool(RangeResponse.MORE_FIELD_NUMBER, true);
        }
        if (result.count() != 0) {
            out.writeInt64(RangeResponse.COUNT_FIELD_NUMBER, result.count());
        }
    }

    /** The length of the message's part after the key-values. */
    int endSize() {
        return endSize;
    }

    @Override
    public long encodedSize() {
        if (!inStream) {
            return responseSize;
        }
        return CodedOutputStream.computeTagSize(RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER)
                + CodedOutputStream.computeUInt64SizeNoTag(responseSize)
                + responseSize;
    }

    @Override
    public void close() {
        result.close();
    }
}
