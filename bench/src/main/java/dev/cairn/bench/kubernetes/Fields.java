package dev.cairn.bench.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Builds a protobuf message without a schema. Confined to one thread. */
final class Fields {
    private static final int BUFFER_BYTES = 64;

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final CodedOutputStream out = CodedOutputStream.newInstance(bytes, BUFFER_BYTES);

    private interface Write {
        void run() throws IOException;
    }

    /** A message whose fields 1, 2 and so on are these texts. */
    static Fields of(String... texts) {
        Fields fields = new Fields();
        for (int i = 0; i < texts.length; i++) {
            fields.add(i + 1, texts[i]);
        }
        return fields;
    }

    static Fields time(long seconds) {
        return new Fields().add(1, seconds).add(2, 0);
    }

    Fields add(int field, String text) {
        return write(() -> out.writeString(field, text));
    }

    Fields add(int field, long number) {
        return write(() -> out.writeInt64(field, number));
    }

    Fields add(int field, Fields message) {
        return write(() -> out.writeBytes(field, message.build()));
    }

    /** Adds fields that are encoded already. */
    Fields addAll(ByteString encoded) {
        return write(() -> out.writeRawBytes(encoded));
    }

    ByteString build() {
        write(out::flush);
        return UnsafeByteOperations.unsafeWrap(bytes.toByteArray());
    }

    private Fields write(Write write) {
        try {
            write.run();
            return this;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
