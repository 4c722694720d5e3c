package dev.cairn.http2;

import com.google.protobuf.Empty;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.serving.WireMessage;
import io.grpc.MethodDescriptor;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerArray;

/** Encodes responses as if those of one length were the same memory. */
final class SharedMessages implements MethodDescriptor.Marshaller<byte[]> {
    private final AtomicIntegerArray holders = new AtomicIntegerArray(1 << 14);

    @Override
    public InputStream stream(byte[] value) {
        return message(value).sharing(new Holder(value));
    }

    @Override
    public byte[] parse(InputStream stream) {
        throw new AssertionError("only for responses");
    }

    private static WireMessage message(byte[] value) {
        return WireMessage.ofParts(
                Empty.getDefaultInstance(),
                List.of(UnsafeByteOperations.unsafeWrap(value)),
                value.length,
                0,
                ResponseReservation.UNCOUNTED);
    }

    private final class Holder implements WireMessage.Sharing {
        private final byte[] value;

        Holder(byte[] value) {
            this.value = value;
        }

        @Override
        public long retain() {
            return holders.getAndIncrement(value.length) == 0 ? value.length : 0;
        }

        @Override
        public long release() {
            return holders.decrementAndGet(value.length) == 0 ? value.length : 0;
        }

        @Override
        public WireMessage preview() {
            return message(value);
        }
    }
}
