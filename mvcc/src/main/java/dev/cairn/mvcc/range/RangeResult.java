package dev.cairn.mvcc.range;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a range request. The key-values are encoded {@code mvccpb.KeyValue} messages, usually the same bytes as
 * stored, so that a response can be assembled without decoding them. Immutable, except for the deferred part. Owns its
 * bytes.
 *
 * @param revision the store's current revision at the time of the evaluation, not the revision that was read
 * @param count the number of all keys in the range at the revision read, regardless of limit and filters
 * @param more whether the limit excluded keys
 * @param keyValues the key-values that are kept in memory: all of them, or the first ones
 * @param deferred the deferred key-values that follow; null if there are none. Only returned by the methods of
 *     {@code MvccStore} with a {@code keptBytesMax}; the result must be closed then
 */
public record RangeResult(
        long revision,
        long count,
        boolean more,
        List<ByteString> keyValues,
        @Nullable DeferredRange deferred) implements AutoCloseable {
    public RangeResult {
        keyValues = List.copyOf(keyValues);
    }

    /** A result without a deferred part. */
    public RangeResult(long revision, long count, boolean more, List<ByteString> keyValues) {
        this(revision, count, more, keyValues, null);
    }

    /** A copy of the result with the given {@code count} and {@code more}. */
    public RangeResult counted(long all, boolean cutOff) {
        return new RangeResult(revision, all, cutOff, keyValues, deferred);
    }

    /** The number of key-values, including the deferred ones. */
    public long keyValueCount() {
        return keyValues.size() + (deferred == null ? 0 : deferred.keyValues());
    }

    /** Releases the deferred part, if there is one. Idempotent. */
    @Override
    public void close() {
        if (deferred != null) {
            deferred.close();
        }
    }

    /** The result as a response message, without the deferred part. The header contains the revision only. */
    public RangeResponse toResponse() {
        RangeResponse.Builder response = RangeResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(revision))
                .setCount(count)
                .setMore(more);
        for (ByteString encoded : keyValues) {
            response.addKvs(KeyValues.decode(encoded));
        }
        return response.build();
    }
}
