package dev.cairn.peers;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes messages as protobuf {@code raftpb.Message}. Stateless.
 *
 * <pre>
 *   Message   1 type | 2 to | 3 from | 4 term | 5 logTerm | 6 index | 7 entries, repeated | 8 commit | 9 snapshot
 *             10 reject | 11 rejectHint | 12 context | 13 vote
 *   Entry     1 Type | 2 Term | 3 Index | 4 Data
 *   Snapshot  1 data | 2 metadata, which is left to {@link SnapshotMetadataFormat}
 * </pre>
 *
 * <p>Written by hand because this is the hot path: an entry's data is copied only once, from the log's bytes to the
 * buffer that is written to the socket, or from the buffer that was read from the socket to the bytes that the log
 * keeps. The encoding is byte for byte that of etcd 3.7: fields that are zero are omitted, except those that etcd
 * always sets for a type of message. The decoder accepts any valid encoding. Field 14, responses, exists only between a
 * node and its own log and is neither written nor read.
 */
public final class MessageFormat {
    /** Longer messages are refused, also by etcd. */
    static final int MESSAGE_BYTES_MAX = 512 << 20;

    private static final int VARINT = 0;
    private static final int FIXED64 = 1;
    private static final int BYTES = 2;
    private static final int FIXED32 = 5;

    private MessageFormat() {}

    // Writing.

    /**
     * The number of bytes that {@link #write} writes.
     *
     * @throws IllegalArgumentException if they exceed the maximum message size
     */
    public static int sizeOf(Message message) {
        long size = field(message.type().number(), true)
                + field(message.to(), false)
                + field(message.from(), false)
                + field(message.term(), false)
                + field(message.logTerm(), hasLogPosition(message))
                + field(message.index(), hasLogPosition(message))
                + field(message.commit(), hasCommit(message))
                + field(message.rejectHint(), message.reject())
                + field(message.vote(), false);
        if (message.reject()) {
            size += 2;
        }
        List<Entry> entries = message.entries();
        for (int i = 0; i < entries.size(); i++) {
            size += delimited(sizeOf(entries.get(i)));
        }
        Snapshot snapshot = message.snapshot();
        if (snapshot != null) {
            size += delimited(sizeOf(snapshot));
        }
        if (!message.context().isEmpty()) {
            size += delimited(message.context().size());
        }
        if (size > MESSAGE_BYTES_MAX) {
            throw new IllegalArgumentException(
                    message.type().wireName() + " of " + size + " bytes exceeds the maximum of " + MESSAGE_BYTES_MAX);
        }
        return (int) size;
    }

    public static void write(Message message, ByteBuf out) {
        writeField(out, 1, message.type().number(), true);
        writeField(out, 2, message.to(), false);
        writeField(out, 3, message.from(), false);
        writeField(out, 4, message.term(), false);
        writeField(out, 5, message.logTerm(), hasLogPosition(message));
        writeField(out, 6, message.index(), hasLogPosition(message));
        List<Entry> entries = message.entries();
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            writeTag(out, 7, BYTES);
            writeVarint(out, sizeOf(entry));
            write(entry, out);
        }
        writeField(out, 8, message.commit(), hasCommit(message));
        Snapshot snapshot = message.snapshot();
        if (snapshot != null) {
            writeTag(out, 9, BYTES);
            writeVarint(out, sizeOf(snapshot));
            write(snapshot, out);
        }
        if (message.reject()) {
            writeField(out, 10, 1, true);
        }
        writeField(out, 11, message.rejectHint(), message.reject());
        if (!message.context().isEmpty()) {
            writeBytes(out, 12, message.context());
        }
        writeField(out, 13, message.vote(), false);
    }

    /** The number of bytes that {@link #write(Entry, ByteBuf)} writes. */
    static long sizeOf(Entry entry) {
        long size = field(entry.type().number(), false) + field(entry.term(), false) + field(entry.index(), false);
        return entry.data().isEmpty() ? size : size + delimited(entry.data().size());
    }

    static void write(Entry entry, ByteBuf out) {
        writeField(out, 1, entry.type().number(), false);
        writeField(out, 2, entry.term(), false);
        writeField(out, 3, entry.index(), false);
        if (!entry.data().isEmpty()) {
            writeBytes(out, 4, entry.data());
        }
    }

    /** Whether etcd sets the field even if it is zero: the log position of appends, votes and rejected appends. */
    private static boolean hasLogPosition(Message message) {
        return switch (message.type()) {
            case APP, VOTE, PRE_VOTE -> true;
            case APP_RESP -> message.reject();
            default -> false;
        };
    }

    private static boolean hasCommit(Message message) {
        return switch (message.type()) {
            case APP -> true;
            case HEARTBEAT -> !LinkHeartbeat.is(message);
            default -> false;
        };
    }

    private static long sizeOf(Snapshot snapshot) {
        long size = delimited(SnapshotMetadataFormat.encode(snapshot.metadata()).size());
        return snapshot.data().isEmpty()
                ? size
                : size + delimited(snapshot.data().size());
    }

    private static void write(Snapshot snapshot, ByteBuf out) {
        if (!snapshot.data().isEmpty()) {
            writeBytes(out, 1, snapshot.data());
        }
        writeBytes(out, 2, SnapshotMetadataFormat.encode(snapshot.metadata()));
    }

    private static void writeField(ByteBuf out, int field, long value, boolean always) {
        if (value != 0 || always) {
            writeTag(out, field, VARINT);
            writeVarint(out, value);
        }
    }

    private static void writeBytes(ByteBuf out, int field, ByteString value) {
        writeTag(out, field, BYTES);
        writeVarint(out, value.size());
        try {
            UnsafeByteOperations.unsafeWriteTo(value, new Copy(out));
        } catch (IOException e) {
            // Cannot happen: a memory buffer does no I/O.
            throw new UncheckedIOException(e);
        }
    }

    private static void writeTag(ByteBuf out, int field, int wireType) {
        // All field numbers are below 16.
        out.writeByte(field << 3 | wireType);
    }

    private static void writeVarint(ByteBuf out, long value) {
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            out.writeByte((int) (rest & 0x7F | 0x80));
            rest >>>= 7;
        }
        out.writeByte((int) rest);
    }

    private static long field(long value, boolean always) {
        return value != 0 || always ? 1 + CodedOutputStream.computeUInt64SizeNoTag(value) : 0;
    }

    private static long delimited(long bytes) {
        return 1 + CodedOutputStream.computeUInt64SizeNoTag(bytes) + bytes;
    }

    // Reading. Each method reads up to an index of the buffer; the caller ensures that the bytes are readable.

    /** Decodes the next bytes as one message and moves the reader index past them. */
    public static Message read(ByteBuf in, int bytes) throws MalformedMessageException {
        int end = in.readerIndex() + bytes;
        MessageType type = MessageType.HUP;
        long to = 0;
        long from = 0;
        long term = 0;
        long logTerm = 0;
        long index = 0;
        List<Entry> entries = List.of();
        long commit = 0;
        long vote = 0;
        Snapshot snapshot = null;
        boolean reject = false;
        long rejectHint = 0;
        ByteString context = ByteString.EMPTY;
        while (in.readerIndex() < end) {
            long tag = varint(in, end);
            switch (tag >>> 7 == 0 ? (int) tag : 0) {
                case 1 << 3 -> type = messageType(varint(in, end));
                case 2 << 3 -> to = varint(in, end);
                case 3 << 3 -> from = varint(in, end);
                case 4 << 3 -> term = position(in, end);
                case 5 << 3 -> logTerm = position(in, end);
                case 6 << 3 -> index = position(in, end);
                case 7 << 3 | BYTES -> {
                    if (entries.isEmpty()) {
                        entries = new ArrayList<>();
                    }
                    entries.add(readEntry(in, length(in, end)));
                }
                case 8 << 3 -> commit = position(in, end);
                case 9 << 3 | BYTES -> snapshot = snapshot(in, length(in, end));
                case 10 << 3 -> reject = varint(in, end) != 0;
                case 11 << 3 -> rejectHint = position(in, end);
                case 12 << 3 | BYTES -> context = bytes(in, length(in, end));
                case 13 << 3 -> vote = varint(in, end);
                default -> skip(in, end, tag);
            }
        }
        return Message.builder(type)
                .to(to)
                .from(from)
                .term(term)
                .log(logTerm, index)
                .entries(entries)
                .commit(commit)
                .vote(vote)
                .snapshot(snapshot)
                .reject(reject)
                .rejectHint(rejectHint)
                .context(context)
                .build();
    }

    /** Decodes the next bytes as one entry. */
    static Entry readEntry(ByteBuf in, int bytes) throws MalformedMessageException {
        int end = in.readerIndex() + bytes;
        EntryType type = EntryType.NORMAL;
        long term = 0;
        long index = 0;
        ByteString data = ByteString.EMPTY;
        while (in.readerIndex() < end) {
            long tag = varint(in, end);
            if (tag == (1 << 3)) {
                type = entryType(varint(in, end));
            } else if (tag == (2 << 3)) {
                term = position(in, end);
            } else if (tag == (3 << 3)) {
                index = position(in, end);
            } else if (tag == (4 << 3 | BYTES)) {
                data = bytes(in, length(in, end));
            } else {
                skip(in, end, tag);
            }
        }
        return new Entry(term, index, type, data);
    }

    private static Snapshot snapshot(ByteBuf in, int bytes) throws MalformedMessageException {
        int end = in.readerIndex() + bytes;
        ByteString data = ByteString.EMPTY;
        SnapshotMetadata metadata = SnapshotMetadata.EMPTY;
        while (in.readerIndex() < end) {
            long tag = varint(in, end);
            if (tag == (1 << 3 | BYTES)) {
                data = bytes(in, length(in, end));
            } else if (tag == (2 << 3 | BYTES)) {
                metadata = SnapshotMetadataFormat.decode(bytes(in, length(in, end)));
            } else {
                skip(in, end, tag);
            }
        }
        return new Snapshot(data, metadata);
    }

    private static MessageType messageType(long number) throws MalformedMessageException {
        if (number < 0 || number > MessageType.FORGET_LEADER.number()) {
            throw new MalformedMessageException("unknown message type " + Long.toUnsignedString(number));
        }
        return MessageType.of((int) number);
    }

    private static EntryType entryType(long number) throws MalformedMessageException {
        if (number < 0 || number > EntryType.CONF_CHANGE_V2.number()) {
            throw new MalformedMessageException("unknown entry type " + Long.toUnsignedString(number));
        }
        return EntryType.of((int) number);
    }

    private static long position(ByteBuf in, int end) throws MalformedMessageException {
        return position(varint(in, end));
    }

    /** Checks a term or an index, which is never negative. */
    static long position(long value) throws MalformedMessageException {
        if (value < 0) {
            throw new MalformedMessageException("term or index out of range: " + Long.toUnsignedString(value));
        }
        return value;
    }

    private static ByteString bytes(ByteBuf in, int length) {
        if (length == 0) {
            return ByteString.EMPTY;
        }
        // Copied to a new array: a slice of the network buffer would keep the whole buffer in memory.
        byte[] copy = new byte[length];
        in.readBytes(copy);
        return UnsafeByteOperations.unsafeWrap(copy);
    }

    private static int length(ByteBuf in, int end) throws MalformedMessageException {
        long length = varint(in, end);
        if (length < 0 || length > end - in.readerIndex()) {
            throw new MalformedMessageException("field of " + Long.toUnsignedString(length)
                    + " bytes exceeds the remaining " + (end - in.readerIndex()) + " bytes");
        }
        return (int) length;
    }

    private static long varint(ByteBuf in, int end) throws MalformedMessageException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            if (in.readerIndex() >= end) {
                throw new MalformedMessageException("truncated varint");
            }
            byte next = in.readByte();
            value |= (long) (next & 0x7F) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new MalformedMessageException("varint exceeds 10 bytes");
    }

    private static void skip(ByteBuf in, int end, long tag) throws MalformedMessageException {
        if (tag >>> 3 == 0) {
            throw new MalformedMessageException("invalid field number 0");
        }
        switch ((int) (tag & 7)) {
            case VARINT -> varint(in, end);
            case FIXED64 -> skipBytes(in, end, Long.BYTES);
            case BYTES -> in.skipBytes(length(in, end));
            case FIXED32 -> skipBytes(in, end, Integer.BYTES);
            default -> throw new MalformedMessageException("invalid wire type " + (tag & 7));
        }
    }

    private static void skipBytes(ByteBuf in, int end, int count) throws MalformedMessageException {
        if (count > end - in.readerIndex()) {
            throw new MalformedMessageException("truncated field");
        }
        in.skipBytes(count);
    }

    /** Writes the parts of a byte string to a buffer without an intermediate copy. */
    private static final class Copy extends ByteOutput {
        private final ByteBuf out;

        Copy(ByteBuf out) {
            this.out = out;
        }

        @Override
        public void write(byte value) {
            out.writeByte(value);
        }

        @Override
        public void write(byte[] value, int offset, int length) {
            out.writeBytes(value, offset, length);
        }

        @Override
        public void writeLazy(byte[] value, int offset, int length) {
            out.writeBytes(value, offset, length);
        }

        @Override
        public void write(ByteBuffer value) {
            out.writeBytes(value);
        }

        @Override
        public void writeLazy(ByteBuffer value) {
            out.writeBytes(value);
        }
    }

    /** Decodes the entire buffer as one message. */
    static Message readAll(ByteBuf in) throws MalformedMessageException {
        return read(in, in.readableBytes());
    }
}
