package dev.cairn.serving;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.cairn.memory.MemoryQueue;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A response on its way out, over any transport. It is encoded while the transport reads it, so one that waits for a
 * slow client takes only the memory of its parts. It takes over the reservation with which they were built, and
 * {@link #close} releases both. Whoever drops a message must close it. Read once, by one thread at a time.
 *
 * <p>All of its memory is counted while it waits: by its reservation, or else by the transport, which asks for the
 * {@link #uncountedBytes} and drops the message if they do not fit.
 */
public final class WireMessage extends InputStream implements KnownLength, ReadableByteChannel {
    /** Leaves room for the message's prefix, so that the whole length fits into an int. */
    private static final int BYTES_MAX = Integer.MAX_VALUE - 64;

    private static final MethodDescriptor.Marshaller<WireMessage> MARSHALLER = marshaller(message -> message);

    /** A part that is produced while it is sent, such as key-values that are still in the store. */
    public interface Source {
        long size();

        /** The memory that the source takes once it is being read. */
        int bufferBytes();

        boolean hasMore();

        /** Writes the next bytes, until the target is full or all are written. */
        void read(ByteBuffer target) throws IOException;

        /** Idempotent. */
        void close();
    }

    /** The parts of a message that other messages may contain too, such as an event for many watchers. */
    public interface Sharing {
        /** The message begins to wait. Returns the size of the parts that no other waiting message has. */
        long retain();

        /** Called once after {@link #retain}. Returns the size of the parts that no waiting message has any more. */
        long release();

        /** Returns the same bytes as the message, or those of a message with more optional fields. */
        WireMessage preview();
    }

    /** Writes fields of a message. */
    public interface Fields {
        void writeTo(CodedOutputStream out) throws IOException;
    }

    private final MessageLite outline;
    private final int size;
    private final int heldBytes;
    private final ResponseReservation memory;

    // These are set by the factories, before the message is published.
    private boolean outlineIsWhole;
    private long omittedCount;
    private long bufferBytes;
    private @Nullable Sharing sharing;

    /** The n-th part is followed by the n-th source, if there is one. Both are dropped once they have been read. */
    private Iterator<ByteString> parts;

    private @Nullable Queue<Source> sources;
    private ByteString part = ByteString.EMPTY;
    private int partSent;
    private @Nullable Source source;
    private int left;
    private boolean closed;

    private WireMessage(
            MessageLite outline, Iterator<ByteString> parts, int size, long heldBytes, ResponseReservation memory) {
        this.memory = memory.handOver();
        this.outline = outline;
        this.parts = parts;
        this.size = size;
        this.left = size;
        this.heldBytes = (int) Math.min(heldBytes, size);
    }

    /** A generated message, which callers in the same process get without encoding. */
    public static WireMessage of(MessageLite generated, ResponseReservation memory) {
        int size = generated.getSerializedSize();
        WireMessage message = new WireMessage(generated, Collections.emptyIterator(), size, size, memory);
        message.outlineIsWhole = true;
        return message;
    }

    /**
     * A message that is the concatenation of these parts.
     *
     * @param parts may create each part on demand
     * @param heldBytes the most bytes of the parts that are in memory at a time, and are counted nowhere else
     */
    public static WireMessage ofParts(
            MessageLite outline, List<ByteString> parts, int size, long heldBytes, ResponseReservation memory) {
        return new WireMessage(outline, parts.iterator(), size, heldBytes, memory);
    }

    /** Encodes a part of a message. The fields must have exactly this length. */
    public static ByteString encode(int length, Fields fields) {
        byte[] encoded = new byte[length];
        CodedOutputStream out = CodedOutputStream.newInstance(encoded);
        try {
            fields.writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        out.checkNoSpaceLeft();
        return UnsafeByteOperations.unsafeWrap(encoded);
    }

    /** Records how many elements of a repeated field the outline lacks, for the log. */
    public WireMessage omitting(long count) {
        omittedCount = count;
        return this;
    }

    public WireMessage sharing(Sharing shared) {
        sharing = shared;
        return this;
    }

    /** Returns the same method with this class as the type of its responses. */
    public static <Q> MethodDescriptor<Q, WireMessage> method(MethodDescriptor<Q, ?> generated) {
        return generated.toBuilder(generated.getRequestMarshaller(), MARSHALLER).build();
    }

    /** Returns a marshaller for a server's responses, which encodes them with this function. */
    public static <R> MethodDescriptor.Marshaller<R> marshaller(Function<R, WireMessage> encoder) {
        return new MethodDescriptor.Marshaller<>() {
            @Override
            public InputStream stream(R response) {
                return encoder.apply(response);
            }

            @Override
            public R parse(InputStream stream) {
                throw new IllegalStateException("a server does not decode responses");
            }
        };
    }

    /** Releases what a response of any type holds, if it is not sent. */
    public static void discard(@Nullable Object response) {
        if (response instanceof WireMessage message) {
            message.close();
        }
    }

    /** Returns the generated message that a response wraps, and otherwise the response. */
    public static Object unwrap(Object response) {
        return response instanceof WireMessage message && message.outlineIsWhole ? message.outline : response;
    }

    /** The message without its long lists, for those who need only its header or its counts. */
    public MessageLite outline() {
        return outline;
    }

    public long omittedCount() {
        return omittedCount;
    }

    /** The length of the whole message, including what has been read. */
    public int size() {
        return size;
    }

    /**
     * Adds the memory that the message takes while it is sent to its reservation. Returns false if that does not fit;
     * the caller then closes the message, and builds it again with the reservation's next ticket.
     */
    public boolean tryReserve() {
        boolean fits = memory.tryTakeBuffers(heldBytes);
        memory.trim();
        return fits;
    }

    /**
     * Like {@link #tryReserve}, for a message that cannot be built again. Returns the ticket to request and wait for,
     * or null if the message must be sent at once.
     */
    public MemoryQueue.@Nullable Ticket reserveLater(ResponseLanes lanes, Runnable wake) {
        return memory.ticketForBuffers(lanes, Math.max(0, heldBytes - bufferBytes), heldBytes, wake);
    }

    /** Whether the message is so short that it never waits for memory. */
    public boolean isShort() {
        return heldBytes <= MemoryQueue.SHORT_BYTES;
    }

    /** The most memory that the message takes beyond its reservation, without shared parts. */
    public long uncountedBytes() {
        return memory.uncountedBytes(heldBytes);
    }

    /** Whether other responses may be waiting for the memory of this message. */
    public boolean hasTicket() {
        return memory.hasTicket();
    }

    /** Null if no part is shared. */
    public @Nullable Sharing sharing() {
        return sharing;
    }

    /** Fills the target as long as there are bytes left. Returns -1 at the end. */
    @Override
    public int read(ByteBuffer target) throws IOException {
        int wanted = target.remaining();
        if (outlineIsWhole && left == size && wanted > 0) {
            encodeGenerated(target);
        }
        fill(target);
        int done = wanted - target.remaining();
        left -= done;
        return done == 0 && wanted > 0 ? -1 : done;
    }

    private void encodeGenerated(ByteBuffer target) throws IOException {
        if (target.remaining() < size) {
            part = outline.toByteString();
            return;
        }
        CodedOutputStream out = CodedOutputStream.newInstance(target);
        outline.writeTo(out);
        out.flush();
    }

    private void fill(ByteBuffer target) throws IOException {
        while (target.hasRemaining()) {
            if (partSent < part.size()) {
                int some = Math.min(target.remaining(), part.size() - partSent);
                part.substring(partSent, partSent + some).copyTo(target);
                partSent += some;
                continue;
            }
            part = ByteString.EMPTY;
            partSent = 0;
            if (source != null && source.hasMore()) {
                source.read(target);
            } else if (parts.hasNext()) {
                closeSource();
                part = parts.next();
                source = sources == null ? null : sources.poll();
            } else {
                return;
            }
        }
    }

    private void closeSource() {
        if (source != null) {
            source.close();
            source = null;
        }
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        return read(ByteBuffer.wrap(target, offset, length));
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int available() {
        return left;
    }

    @Override
    public boolean isOpen() {
        return !closed;
    }

    /** Idempotent. */
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        part = ByteString.EMPTY;
        parts = Collections.emptyIterator();
        closeSource();
        if (sources != null) {
            sources.forEach(Source::close);
        }
        memory.closeAsOwner();
    }

    /** Composes a message of bytes and sources. Used once. */
    public static final class Builder {
        private final Queue<ByteString> parts = new ArrayDeque<>();
        private final Queue<Source> sources = new ArrayDeque<>();
        private ByteString unfinished = ByteString.EMPTY;
        private long size;
        private long sourceBytes;
        private long bufferBytes;

        public Builder add(ByteString encoded) {
            unfinished = unfinished.concat(encoded);
            size += encoded.size();
            return this;
        }

        /** The message owns the source from now on. */
        public Builder add(Source source) {
            parts.add(unfinished);
            sources.add(source);
            unfinished = ByteString.EMPTY;
            size += source.size();
            sourceBytes += source.size();
            bufferBytes += source.bufferBytes();
            return this;
        }

        /** Adds an embedded message, and uses up its builder. */
        public Builder addField(int number, Builder content) {
            int prefixBytes =
                    CodedOutputStream.computeTagSize(number) + CodedOutputStream.computeUInt64SizeNoTag(content.size);
            add(encode(prefixBytes, out -> {
                out.writeTag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
                out.writeUInt64NoTag(content.size);
            }));
            for (ByteString part : content.parts) {
                add(part).add(content.sources.remove());
            }
            return add(content.unfinished);
        }

        /** @throws io.grpc.StatusRuntimeException etcd's error if the message is too long; the sources are closed */
        public WireMessage build(MessageLite outline, ResponseReservation memory) {
            if (size > BYTES_MAX) {
                sources.forEach(Source::close);
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription("grpc: trying to send message larger than max (" + size + " vs. "
                                + Integer.MAX_VALUE + ")")
                        .asRuntimeException();
            }
            parts.add(unfinished);
            WireMessage message =
                    new WireMessage(outline, draining(parts), (int) size, size - sourceBytes + bufferBytes, memory);
            message.sources = sources;
            message.bufferBytes = bufferBytes;
            return message;
        }

        private static Iterator<ByteString> draining(Queue<ByteString> queue) {
            return new Iterator<>() {
                @Override
                public boolean hasNext() {
                    return !queue.isEmpty();
                }

                @Override
                public ByteString next() {
                    return queue.remove();
                }
            };
        }
    }
}
