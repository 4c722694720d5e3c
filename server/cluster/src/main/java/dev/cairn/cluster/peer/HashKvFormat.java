package dev.cairn.cluster.peer;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.cairn.json.JsonWriter;
import dev.cairn.mvcc.HashKv;
import java.io.IOException;
import java.io.StringReader;

/**
 * The JSON format of hash requests and responses between members. Zeros are omitted, a missing number is 0, unknown
 * keys are skipped, and the key of a request is matched without regard to case.
 * <pre>
 * {"revision":N}
 * {"header":{"revision":N},"hash":N,"compact_revision":N,"hash_revision":N}
 * </pre>
 */
final class HashKvFormat {
    /** Much longer than either text. */
    static final int BYTES_MAX = 64 << 10;

    private HashKvFormat() {}

    static String question(long revision) {
        return new JsonWriter()
                .beginObject()
                .optional("revision", revision)
                .endObject()
                .toString();
    }

    /** @throws IOException when the text is not a valid request */
    static long revisionOf(String question) throws IOException {
        long[] revision = {0};
        read(question, (in, name) -> {
            if (name.equalsIgnoreCase("revision")) {
                revision[0] = number(in);
            } else {
                in.skipValue();
            }
        });
        return revision[0];
    }

    static String answer(HashKv hash) {
        JsonWriter json = new JsonWriter().beginObject();
        json.name("header")
                .beginObject()
                .optional("revision", hash.currentRevision())
                .endObject();
        json.optional("hash", Integer.toUnsignedLong(hash.hash()));
        json.optional("compact_revision", hash.compactRevision()).optional("hash_revision", hash.hashRevision());
        return json.endObject().toString();
    }

    /** @throws IOException when the text is not a valid response */
    static HashKv hashOf(String answer) throws IOException {
        long[] read = new long[4];
        read(answer, (in, name) -> {
            switch (name) {
                case "header" -> {
                    in.beginObject();
                    while (in.hasNext()) {
                        if (in.nextName().equals("revision")) {
                            read[0] = number(in);
                        } else {
                            in.skipValue();
                        }
                    }
                    in.endObject();
                }
                case "hash" -> read[1] = number(in);
                case "compact_revision" -> read[2] = number(in);
                case "hash_revision" -> read[3] = number(in);
                default -> in.skipValue();
            }
        });
        return new HashKv((int) read[1], read[2], read[3], read[0]);
    }

    private interface Field {
        void read(JsonReader in, String name) throws IOException;
    }

    private static void read(String text, Field field) throws IOException {
        try (JsonReader in = new JsonReader(new StringReader(text))) {
            if (in.peek() == JsonToken.NULL) {
                in.nextNull();
            } else {
                in.beginObject();
                while (in.hasNext()) {
                    field.read(in, in.nextName());
                }
                in.endObject();
            }
            if (in.peek() != JsonToken.END_DOCUMENT) {
                throw new IOException("unexpected text after the JSON object");
            }
        } catch (IllegalStateException | NumberFormatException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static long number(JsonReader in) throws IOException {
        JsonToken token = in.peek();
        if (token == JsonToken.NULL) {
            in.nextNull();
            return 0;
        }
        if (token != JsonToken.NUMBER) {
            throw new IOException("expected a number, got " + token);
        }
        return Long.parseLong(in.nextString());
    }
}
