package dev.cairn.mvcc.testing;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.DeferredRange;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Reads range results completely, including their deferred part. */
public final class WholeRange {
    private WholeRange() {}

    /** All key-values of a result. Closes the result. */
    public static List<ByteString> keyValues(RangeResult result) throws KvException {
        try (result) {
            List<ByteString> all = new ArrayList<>(result.keyValues());
            DeferredRange deferred = result.deferred();
            if (deferred != null) {
                ByteBuffer read = ByteBuffer.allocate(Math.toIntExact(deferred.encodedBytes()));
                while (deferred.hasMore() && read.hasRemaining()) {
                    deferred.read(read);
                }
                if (deferred.hasMore()) {
                    throw new AssertionError("more bytes than were announced");
                }
                all.addAll(decoded(read));
            }
            return all;
        }
    }

    /** Decodes the key-values that were read from a deferred part. The buffer must be full. */
    public static List<ByteString> decoded(ByteBuffer read) {
        if (read.hasRemaining()) {
            throw new AssertionError(read.remaining() + " bytes less than were announced");
        }
        List<ByteString> keyValues = new ArrayList<>();
        try {
            RangeResponse.parseFrom(read.array())
                    .getKvsList()
                    .forEach(keyValue -> keyValues.add(keyValue.toByteString()));
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError("what was read is no response", e);
        }
        return keyValues;
    }
}
