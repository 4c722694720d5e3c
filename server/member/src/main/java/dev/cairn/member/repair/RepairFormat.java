package dev.cairn.member.repair;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cairn.json.JsonWriter;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The messages and the record of a repair as JSON. IDs are hexadecimal, members are in {@link MemberFormat}, and unknown
 * fields are ignored. Stateless.
 *
 * <pre>
 * request  {"clusterID":"..","memberID":"..","name":"..","peerURLs":[".."],"replica":false}
 * answer   {"clusterID":"..","memberID":"..","kind":"JOIN","reason":"..","members":[..]}
 * record   {"clusterID":"..","memberID":"..","step":"ASKING","reason":"..","members":[..]}
 * </pre>
 */
public final class RepairFormat {
    private interface Reader<T> {
        T read(JsonObject json) throws IOException;
    }

    private RepairFormat() {}

    public static byte[] encode(ReplaceRequest request) {
        JsonWriter json = begin(request.identity()).field("name", request.name());
        json.name("peerURLs").strings(request.peerUrls());
        return end(json.field("replica", request.replica()));
    }

    public static byte[] encode(ReplaceAnswer answer) {
        return end(begin(answer.identity()).field("kind", answer.kind().name()), answer.reason(), answer.members());
    }

    static byte[] encode(RepairRecord record) {
        return end(begin(record.identity()).field("step", record.step().name()), record.reason(), record.members());
    }

    public static ReplaceRequest request(byte[] bytes) throws IOException {
        return read(
                bytes,
                json -> new ReplaceRequest(
                        identity(json),
                        field(json, "name").getAsString(),
                        field(json, "peerURLs").getAsJsonArray().asList().stream()
                                .map(JsonElement::getAsString)
                                .toList(),
                        field(json, "replica").getAsBoolean()));
    }

    public static ReplaceAnswer answer(byte[] bytes) throws IOException {
        return read(
                bytes,
                json -> new ReplaceAnswer(
                        ReplaceAnswer.Kind.valueOf(field(json, "kind").getAsString()),
                        field(json, "reason").getAsString(),
                        identity(json),
                        members(json)));
    }

    static RepairRecord record(byte[] bytes) throws IOException {
        return read(
                bytes,
                json -> new RepairRecord(
                        RepairRecord.Step.valueOf(field(json, "step").getAsString()),
                        field(json, "reason").getAsString(),
                        identity(json),
                        members(json)));
    }

    private static JsonWriter begin(MemberIdentity identity) {
        return new JsonWriter()
                .beginObject()
                .field("clusterID", MemberIdentity.hex(identity.clusterId()))
                .field("memberID", MemberIdentity.hex(identity.memberId()));
    }

    private static byte[] end(JsonWriter json, String reason, List<Member> members) {
        json.field("reason", reason).name("members").beginArray();
        members.forEach(member -> json.raw(MemberFormat.encode(member).toStringUtf8()));
        return end(json.endArray());
    }

    private static byte[] end(JsonWriter json) {
        return (json.endObject() + "\n").getBytes(StandardCharsets.UTF_8);
    }

    private static <T> T read(byte[] bytes, Reader<T> reader) throws IOException {
        try {
            return reader.read(JsonParser.parseString(new String(bytes, StandardCharsets.UTF_8))
                    .getAsJsonObject());
        } catch (RuntimeException e) {
            // Gson reports a value of the wrong type with several unchecked exceptions.
            throw new IOException("not JSON of the expected form", e);
        }
    }

    private static JsonElement field(JsonObject json, String name) throws IOException {
        JsonElement value = json.get(name);
        if (value == null) {
            throw new IOException("missing field " + name);
        }
        return value;
    }

    private static MemberIdentity identity(JsonObject json) throws IOException {
        return new MemberIdentity(
                Long.parseUnsignedLong(field(json, "clusterID").getAsString(), 16),
                Long.parseUnsignedLong(field(json, "memberID").getAsString(), 16));
    }

    private static List<Member> members(JsonObject json) throws IOException {
        JsonArray array = field(json, "members").getAsJsonArray();
        List<Member> members = new ArrayList<>();
        for (JsonElement member : array) {
            members.add(MemberFormat.decode(ByteString.copyFromUtf8(member.toString())));
        }
        return members;
    }
}
