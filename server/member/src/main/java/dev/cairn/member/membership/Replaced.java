package dev.cairn.member.membership;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cairn.json.JsonWriter;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A member that a repair has removed, as opposed to one that an operator has removed. As JSON it is the context of the
 * removal, and the value in the {@code members_removed} table. etcd and earlier releases read neither, so it must never
 * decide whether a configuration change is valid. Immutable.
 *
 * <pre>{"member":{...},"atMillis":N,"vacant":true,"routine":false}</pre>
 *
 * @param member it is a learner if its successor is to stay one
 * @param atMillis the time of day on the member that proposed the removal
 * @param vacant whether its successor has yet to be added
 * @param routine whether the member had finished its join, and came back with an empty directory. A member without a
 *     persistent volume does so at each restart, so that is no sign of a repair that does not help.
 */
public record Replaced(Member member, long atMillis, boolean vacant, boolean routine) {
    Replaced closed() {
        return new Replaced(member, atMillis, false, routine);
    }

    public ByteString encode() {
        JsonWriter json = new JsonWriter().beginObject();
        json.name("member").raw(MemberFormat.encode(member).toStringUtf8());
        return ByteString.copyFromUtf8(json.field("atMillis", atMillis)
                .field("vacant", vacant)
                .field("routine", routine)
                .endObject()
                .toString());
    }

    /** Returns null for the context or the value of any other removal. */
    static @Nullable Replaced decode(ByteString bytes) {
        if (bytes.isEmpty() || bytes.byteAt(0) != '{') {
            return null;
        }
        try {
            JsonObject json = JsonParser.parseString(bytes.toStringUtf8()).getAsJsonObject();
            return new Replaced(
                    MemberFormat.decode(
                            ByteString.copyFromUtf8(json.get("member").toString())),
                    json.get("atMillis").getAsLong(),
                    json.get("vacant").getAsBoolean(),
                    json.has("routine") && json.get("routine").getAsBoolean());
        } catch (IOException | RuntimeException e) {
            return null;
        }
    }
}
