package dev.cairn.rpc;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import dev.cairn.http2.HeldBytes;
import dev.cairn.member.api.DeferredResponse;
import dev.cairn.mvcc.KvException;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * The response to a transaction or a deletion whose key-values are still in the store, with its header.
 *
 * @param header the encoded header with its tag and length; the field number is the same in both responses
 */
record EncodedKvResponse(byte[] header, DeferredResponse rest) implements EncodedResponse {
    static EncodedKvResponse of(ResponseHeader header, DeferredResponse rest) {
        byte[] encoded = new byte[CodedOutputStream.computeMessageSize(TxnResponse.HEADER_FIELD_NUMBER, header)];
        CodedOutputStream out = CodedOutputStream.newInstance(encoded);
        try {
            out.writeMessage(TxnResponse.HEADER_FIELD_NUMBER, header);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new EncodedKvResponse(encoded, rest);
    }

    /** The method with a response type that accepts both the generated message and this class. */
    static <Q extends Message> MethodDescriptor<Q, Object> method(
            MethodDescriptor<Q, ? extends MessageLite> generated, Q request) {
        return generated.toBuilder(ProtoUtils.marshaller(request), new Marshaller(generated))
                .build();
    }

    /** Encodes responses. It never has to decode one. */
    private record Marshaller(MethodDescriptor<?, ? extends MessageLite> generated) implements Encoder<Object> {
        @Override
        public InputStream stream(Object answer) {
            return answer instanceof EncodedKvResponse kv ? new Stream(kv) : encoded(generated, answer);
        }

        @SuppressWarnings("unchecked")
        private static <S> InputStream encoded(MethodDescriptor<?, S> generated, Object answer) {
            return generated.streamResponse((S) answer);
        }
    }

    @Override
    public long encodedSize() {
        return header.length + rest.bytes();
    }

    @Override
    public void close() {
        rest.close();
    }

    private static final class Stream extends EncodedStream implements HeldBytes {
        private final ByteBuffer header;
        private final DeferredResponse rest;

        Stream(EncodedKvResponse answer) {
            super(Math.toIntExact(answer.encodedSize()));
            this.header = ByteBuffer.wrap(answer.header);
            this.rest = answer.rest;
        }

        @Override
        public int heldBytes() {
            return Math.toIntExact(rest.heldBytes());
        }

        @Override
        void fill(ByteBuffer target) throws IOException {
            while (header.hasRemaining() && target.hasRemaining()) {
                target.put(header.get());
            }
            try {
                rest.read(target);
            } catch (KvException e) {
                throw new IOException("the revision was compacted while the response was sent", e);
            }
        }

        @Override
        void writeRest(OutputStream target) throws IOException {
            target.write(header.array(), header.position(), header.remaining());
            header.position(header.limit());
            rest.writeTo(target);
        }

        @Override
        public void close() {
            super.close();
            rest.close();
        }
    }
}
