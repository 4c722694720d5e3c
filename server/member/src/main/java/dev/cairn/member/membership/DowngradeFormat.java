package dev.cairn.member.membership;

import com.google.gson.stream.JsonReader;
import com.google.protobuf.ByteString;
import dev.cairn.json.JsonWriter;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * The state of a downgrade in the {@code cluster} bucket: JSON with etcd's keys. The target is empty when the downgrade
 * has ended.
 *
 * <pre>{"target-version":"3.6.0","enabled":true}</pre>
 */
final class DowngradeFormat {
    private DowngradeFormat() {}

    /** @param target null when there is no downgrade */
    static ByteString encode(@Nullable String target) {
        JsonWriter json = new JsonWriter().beginObject();
        json.field("target-version", target == null ? "" : target).field("enabled", target != null);
        return ByteString.copyFromUtf8(json.endObject().toString());
    }

    /** Returns the target; null when there is no downgrade. */
    static @Nullable String decode(ByteString json) {
        String target = "";
        boolean enabled = false;
        try (JsonReader in = new JsonReader(new StringReader(json.toStringUtf8()))) {
            in.beginObject();
            while (in.hasNext()) {
                switch (in.nextName()) {
                    case "target-version" -> target = in.nextString();
                    case "enabled" -> enabled = in.nextBoolean();
                    default -> in.skipValue();
                }
            }
            in.endObject();
        } catch (IllegalStateException | IOException e) {
            throw new UncheckedIOException(new IOException("table cluster, key downgrade: " + json.toStringUtf8(), e));
        }
        return enabled ? target : null;
    }
}
