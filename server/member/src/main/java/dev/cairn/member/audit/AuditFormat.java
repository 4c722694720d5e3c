package dev.cairn.member.audit;

import com.google.protobuf.ByteString;
import dev.cairn.crypto.Digests;
import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonWriter;
import dev.cairn.mvcc.KeyText;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The lines of the audit. Stateless.
 *
 * <pre>
 * {"seq":7,"time":"2026-01-02T03:04:05.678Z", ... ,"hash":"64 hexadecimal digits"}
 * </pre>
 *
 * <p>The hash is the SHA-256 of the digits of the previous hash, followed by this line up to {@code ,"hash"}, in UTF-8.
 * Line 1 has no previous digits.
 */
final class AuditFormat {
    /** No line is longer, because of the limits below. */
    static final int LINE_BYTES_MAX = 1 << 20;

    private static final int RANGES_MAX = 256;
    private static final int TEXT_BYTES_MAX = 512;
    private static final String HASH_FIELD = ",\"hash\":\"";
    private static final Pattern LINE =
            Pattern.compile("(\\{\"seq\":([0-9]{1,18}),.*),\"hash\":\"([0-9a-f]{64})\"}", Pattern.DOTALL);

    private AuditFormat() {}

    /** @param body the text that the hash covers */
    record Line(long sequence, String body, String hash) {
        static final Line BEFORE_FIRST = new Line(0, "", "");

        /** Null if the text is not a line of the audit. */
        static @Nullable Line parse(String text) {
            Matcher line = LINE.matcher(text);
            return line.matches() ? new Line(Long.parseLong(line.group(2)), line.group(1), line.group(3)) : null;
        }

        Line next(AuditRecord record) {
            String next = bodyOf(sequence + 1, record);
            return new Line(sequence + 1, next, hashWith(next));
        }

        String hashWith(String nextBody) {
            return HexFormat.of()
                    .formatHex(Digests.sha256().digest((hash + nextBody).getBytes(StandardCharsets.UTF_8)));
        }

        String text() {
            return body + HASH_FIELD + hash + "\"}";
        }
    }

    private static String bodyOf(long sequence, AuditRecord record) {
        JsonWriter json = new JsonWriter(JsonEscapes.PLAIN).beginObject().field("seq", sequence);
        json.field("time", Instant.ofEpochMilli(record.timeMillis()).toString());
        field(json, "user", record.client().user());
        field(json, "certificate", record.client().certificate());
        field(json, "address", record.client().address());
        field(json, "via", record.client().via());
        field(json, "kind", record.action().kind().text());
        field(json, "call", record.action().call());
        keys(json, record.action().keys());
        field(json, "subject", record.action().subject());
        if (record.action().endedLease() != 0) {
            field(json, "lease", Long.toHexString(record.action().endedLease()));
        }
        json.optional("revision", record.revision());
        field(json, "outcome", record.outcome());
        return json.toString();
    }

    private static void keys(JsonWriter json, List<AuditRecord.Keys> all) {
        if (all.isEmpty()) {
            return;
        }
        json.name("keys").beginArray();
        for (AuditRecord.Keys keys : all.subList(0, Math.min(all.size(), RANGES_MAX))) {
            json.beginObject().field("op", keys.operation());
            json.field("key", shortened(keys.range().start()));
            if (!keys.range().isSingle()) {
                json.field("end", shortened(keys.range().rangeEnd()));
            }
            json.endObject();
        }
        json.endArray().optional("more_keys", Math.max(0, all.size() - RANGES_MAX));
    }

    private static String shortened(ByteString key) {
        return key.size() <= TEXT_BYTES_MAX ? KeyText.of(key) : KeyText.of(key.substring(0, TEXT_BYTES_MAX)) + "%...";
    }

    private static void field(JsonWriter json, String name, String value) {
        json.optional(name, value.length() <= TEXT_BYTES_MAX ? value : value.substring(0, TEXT_BYTES_MAX) + "...");
    }
}
