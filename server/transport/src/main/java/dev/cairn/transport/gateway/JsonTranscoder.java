package dev.cairn.transport.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts a long message to JSON while its binary form is being read. The result is the same as
 * {@link MessageWriter}'s for the whole message. Confined to one thread at a time.
 *
 * <p>Short fields are collected in their binary form and printed together by {@code MessageWriter}. Nested messages and
 * byte fields of more than {@link #PIECE_BYTES} are written in parts, so only a few pieces are in memory at a time.
 * Strings are kept whole: their length is limited by that of the request that sets them.
 *
 * <p>In JSON, fields are ordered by number. In the binary form, a short field may come earlier or later; it is kept
 * until the fields before it are written. Lists and long fields are written when they are read, so these must be in
 * order among each other.
 */
final class JsonTranscoder implements JsonChunks {
    /**
     * Number of bytes that are collected before they are printed, and the approximate length of a piece. Divisible by
     * 3, as base64 requires.
     */
    static final int PIECE_BYTES = 12 << 10;

    /** Allocated for each field, so it has room for little more than a tag and a number. */
    private static final int FIELD_BUFFER_BYTES = 32;

    private final InputStream encoded;
    private final CodedInputStream in;
    private final ArrayDeque<Level> levels = new ArrayDeque<>();
    private final ByteArrayOutputStream out = new ByteArrayOutputStream(2 * PIECE_BYTES);
    private final byte[] end;

    /** Remaining bytes of the byte field that is being written; -1 outside of one. */
    private int bytesLeft = -1;

    private boolean over;

    /**
     * @param message is read, and closed together with this text
     * @param begin text before the message
     * @param end text after the message
     */
    JsonTranscoder(LongMessage message, String begin, String end) {
        this.encoded = message.encoded();
        this.in = CodedInputStream.newInstance(encoded, PIECE_BYTES);
        this.end = end.getBytes(StandardCharsets.UTF_8);
        write(begin);
        open(message.type(), message.length());
    }

    /** A message that is being written. Nested messages have their own levels. */
    private static final class Level {
        final Message type;
        final int outerLimit;

        /** Single fields that are not written yet. */
        final ByteString.Output singles = ByteString.newOutput();

        /** List elements that are not written yet. */
        ByteString.Output elements = ByteString.newOutput();

        /** The list of the last elements; null after it was closed. */
        @Nullable
        FieldDescriptor list;

        boolean listBegun;
        boolean hasFields;
        int lastNumber;

        Level(Message type, int outerLimit) {
            this.type = type;
            this.outerLimit = outerLimit;
        }
    }

    @Override
    public byte @Nullable [] next() throws IOException {
        while (!over && out.size() < PIECE_BYTES) {
            Level level = levels.peek();
            if (bytesLeft >= 0) {
                writeBytes();
            } else if (level == null) {
                out.writeBytes(end);
                over = true;
            } else if (in.getBytesUntilLimit() == 0) {
                finish(level);
            } else {
                readField(level);
            }
        }
        if (out.size() == 0) {
            return null;
        }
        byte[] piece = out.toByteArray();
        out.reset();
        return piece;
    }

    @Override
    public void close() {
        over = true;
        out.reset();
        try {
            encoded.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void open(Message type, int length) {
        try {
            levels.push(new Level(type, in.pushLimit(length)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        out.write('{');
    }

    private void finish(Level level) throws IOException {
        closeList(level);
        writeSingles(level, Integer.MAX_VALUE);
        out.write('}');
        in.popLimit(level.outerLimit);
        levels.pop();
    }

    private void readField(Level level) throws IOException {
        int tag = in.readTag();
        FieldDescriptor field = level.type.getDescriptorForType().findFieldByNumber(WireFormat.getTagFieldNumber(tag));
        if (field == null) {
            in.skipField(tag);
            return;
        }
        if (field.isRepeated() && level.list != field) {
            closeList(level);
            advance(level, field);
            level.list = field;
        }
        ByteString.Output gathered = field.isRepeated() ? level.elements : level.singles;
        CodedOutputStream copy = CodedOutputStream.newInstance(gathered, FIELD_BUFFER_BYTES);
        int wireType = WireFormat.getTagWireType(tag);
        int length = wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED ? in.readRawVarint32() : 0;
        if (length > PIECE_BYTES && canBeOpened(field)) {
            openField(level, field, length);
            return;
        }
        copy.writeUInt32NoTag(tag);
        switch (wireType) {
            case WireFormat.WIRETYPE_VARINT -> copy.writeUInt64NoTag(in.readRawVarint64());
            case WireFormat.WIRETYPE_FIXED64 -> copy.writeFixed64NoTag(in.readRawLittleEndian64());
            case WireFormat.WIRETYPE_FIXED32 -> copy.writeFixed32NoTag(in.readRawLittleEndian32());
            case WireFormat.WIRETYPE_LENGTH_DELIMITED -> {
                copy.writeUInt32NoTag(length);
                copy.writeRawBytes(in.readRawBytes(length));
            }
            default -> throw new IOException("unexpected wire type " + wireType + " of field " + field.getFullName());
        }
        copy.flush();
        if (level.elements.size() >= PIECE_BYTES) {
            writeElements(level);
        }
    }

    private static boolean canBeOpened(FieldDescriptor field) {
        return field.getJavaType() == JavaType.MESSAGE || field.getJavaType() == JavaType.BYTE_STRING;
    }

    private void openField(Level level, FieldDescriptor field, int length) throws IOException {
        if (field.isRepeated()) {
            writeElements(level);
            beginElement(level, field);
        } else {
            closeList(level);
            advance(level, field);
            beginField(level, field);
        }
        if (field.getJavaType() == JavaType.MESSAGE) {
            open(level.type.newBuilderForType().newBuilderForField(field).getDefaultInstanceForType(), length);
        } else {
            out.write('"');
            bytesLeft = length;
        }
    }

    private void writeBytes() throws IOException {
        byte[] some = in.readRawBytes(Math.min(bytesLeft, PIECE_BYTES));
        out.writeBytes(Base64.getEncoder().encode(some));
        bytesLeft -= some.length;
        if (bytesLeft == 0) {
            out.write('"');
            bytesLeft = -1;
        }
    }

    /** Writes the single fields that come before this one. */
    private void advance(Level level, FieldDescriptor field) throws IOException {
        writeSingles(level, field.getNumber());
        checkOrder(level, field.getNumber());
        level.lastNumber = field.getNumber();
    }

    private static void checkOrder(Level level, int number) throws IOException {
        if (number <= level.lastNumber) {
            throw new IOException("field " + number + " of "
                    + level.type.getDescriptorForType().getFullName() + " comes after field " + level.lastNumber);
        }
    }

    /** Prints the single fields with numbers below the given one, and keeps the rest. */
    private void writeSingles(Level level, int before) throws IOException {
        if (level.singles.size() == 0) {
            return;
        }
        Message held = level.type
                .newBuilderForType()
                .mergeFrom(level.singles.toByteString())
                .build();
        level.singles.reset();
        Message.Builder due = level.type.newBuilderForType();
        Message.Builder later = level.type.newBuilderForType();
        for (Map.Entry<FieldDescriptor, Object> field : held.getAllFields().entrySet()) {
            int number = field.getKey().getNumber();
            if (number < before) {
                checkOrder(level, number);
            }
            (number < before ? due : later).setField(field.getKey(), field.getValue());
        }
        later.build().writeTo(level.singles);
        String text = MessageWriter.json(due.build());
        if (text.length() > 2) {
            divide(level);
            write(text.substring(1, text.length() - 1));
        }
    }

    private void writeElements(Level level) throws IOException {
        FieldDescriptor list = level.list;
        if (list == null || level.elements.size() == 0) {
            return;
        }
        Message some = level.type
                .newBuilderForType()
                .mergeFrom(level.elements.toByteString())
                .build();
        level.elements = ByteString.newOutput();
        if (some.getRepeatedFieldCount(list) > 0) {
            String text = MessageWriter.json(some);
            beginElement(level, list);
            write(text.substring(text.indexOf('[') + 1, text.lastIndexOf(']')));
        }
    }

    private void beginElement(Level level, FieldDescriptor list) {
        if (level.listBegun) {
            out.write(',');
        } else {
            beginField(level, list);
            out.write('[');
            level.listBegun = true;
        }
    }

    private void closeList(Level level) throws IOException {
        writeElements(level);
        if (level.listBegun) {
            out.write(']');
        }
        level.listBegun = false;
        level.list = null;
    }

    private void beginField(Level level, FieldDescriptor field) {
        divide(level);
        write("\"" + field.getName() + "\":");
    }

    private void divide(Level level) {
        if (level.hasFields) {
            out.write(',');
        }
        level.hasFields = true;
    }

    private void write(String text) {
        out.writeBytes(text.getBytes(StandardCharsets.UTF_8));
    }
}
