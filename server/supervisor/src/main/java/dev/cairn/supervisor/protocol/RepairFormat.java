package dev.cairn.supervisor.protocol;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cairn.json.JsonWriter;
import dev.cairn.member.membership.IntendedMembers;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;

/**
 * The messages and the record of a repair as JSON. IDs are hexadecimal, members are in {@link MemberFormat}, and
 * unknown fields are ignored. Stateless.
 *
 * <pre>
 * request  {"clusterID":"..","memberID":"..","name":"..","peerURLs":[".."],"replica":false,"joins":false,
 *           "empty":false,"process":".."}
 * answer   {"clusterID":"..","memberID":"..","kind":"JOIN","directories":"..","removed":false,"reason":"..",
 *           "members":[..]}
 * record   {"clusterID":"..","memberID":"..","step":"ASKING","reason":"..","members":[..]}
 * presence {"clusterID":"..","kind":"RUNS","peerURLs":[".."],"directories":"..","leader":true,"intended":[".."],
 *           "members":[..]}
 * </pre>
 */
public final class RepairFormat {
    private RepairFormat() {}

    public static byte[] encode(ReplaceRequest request) {
        JsonWriter json = begin(request.identity()).field("name", request.name());
        json.name("peerURLs").strings(request.peerUrls());
        json.field("replica", request.replica()).field("joins", request.joins()).field("empty", request.empty());
        return end(json.field("process", request.process()));
    }

    public static byte[] encode(Presence presence) {
        JsonWriter json = new JsonWriter()
                .beginObject()
                .field("clusterID", MemberIdentity.hex(presence.clusterId()))
                .field("kind", presence.kind().name());
        json.name("peerURLs").strings(presence.peerUrls());
        json.field("directories", presence.directoryIds()).field("leader", presence.hasLeader());
        json.name("intended").strings(presence.intended().peerUrls());
        return end(json, presence.members());
    }

    public static Presence presence(byte[] bytes) throws IOException {
        return read(
                bytes,
                json -> new Presence(
                        Presence.Kind.valueOf(text(json, "kind")),
                        list(json, "peerURLs", JsonElement::getAsString),
                        Long.parseUnsignedLong(text(json, "clusterID"), 16),
                        members(json),
                        text(json, "directories"),
                        json.get("leader").getAsBoolean(),
                        json.has("intended")
                                ? new IntendedMembers(list(json, "intended", JsonElement::getAsString))
                                : IntendedMembers.NONE));
    }

    public static byte[] encode(ReplaceResponse answer) {
        JsonWriter json = begin(answer.identity()).field("kind", answer.kind().name());
        return end(
                json.field("directories", answer.directoryIds()).field("removed", answer.idIsRemoved()),
                answer.refusal().text(),
                answer.members());
    }

    public static byte[] encode(RepairRecord record) {
        return end(
                begin(record.identity()).field("step", record.step().name()),
                record.reason().text(),
                record.members());
    }

    public static ReplaceRequest request(byte[] bytes, ReplaceRequest.Mode mode) throws IOException {
        return read(bytes, json -> {
            List<String> urls = list(json, "peerURLs", JsonElement::getAsString);
            boolean replica = json.get("replica").getAsBoolean();
            String process = json.has("process") ? text(json, "process") : "";
            boolean joins = json.has("joins") && json.get("joins").getAsBoolean();
            boolean empty = json.has("empty") && json.get("empty").getAsBoolean();
            return new ReplaceRequest(identity(json), text(json, "name"), urls, replica, joins, empty, mode, process);
        });
    }

    public static ReplaceResponse response(byte[] bytes) throws IOException {
        return read(bytes, json -> {
            ReplaceResponse.Kind kind = ReplaceResponse.Kind.valueOf(text(json, "kind"));
            String directories = json.has("directories") ? text(json, "directories") : "";
            boolean removed = json.has("removed") && json.get("removed").getAsBoolean();
            Refusal refusal = Obstacle.decode(text(json, "reason"));
            return new ReplaceResponse(kind, refusal, identity(json), members(json), directories, removed);
        });
    }

    public static RepairRecord record(byte[] bytes) throws IOException {
        return read(bytes, json -> {
            RepairRecord.Step step = RepairRecord.Step.valueOf(text(json, "step"));
            return new RepairRecord(step, RepairReason.decode(text(json, "reason")), identity(json), members(json));
        });
    }

    private static JsonWriter begin(MemberIdentity identity) {
        return new JsonWriter()
                .beginObject()
                .field("clusterID", MemberIdentity.hex(identity.clusterId()))
                .field("memberID", MemberIdentity.hex(identity.memberId()));
    }

    private static byte[] end(JsonWriter json, String reason, List<Member> members) {
        return end(json.field("reason", reason), members);
    }

    private static byte[] end(JsonWriter json, List<Member> members) {
        json.name("members").beginArray();
        members.forEach(member -> json.raw(MemberFormat.encode(member).toStringUtf8()));
        return end(json.endArray());
    }

    private static byte[] end(JsonWriter json) {
        return (json.endObject() + "\n").getBytes(StandardCharsets.UTF_8);
    }

    private static <T> T read(byte[] bytes, Function<JsonObject, T> reader) throws IOException {
        try {
            return reader.apply(JsonParser.parseString(new String(bytes, StandardCharsets.UTF_8))
                    .getAsJsonObject());
        } catch (RuntimeException e) {
            // Gson reports a missing value and one of the wrong type with several unchecked exceptions.
            throw new IOException("not JSON of the expected form", e);
        }
    }

    private static String text(JsonObject json, String name) {
        return json.get(name).getAsString();
    }

    private static <T> List<T> list(JsonObject json, String name, Function<JsonElement, T> element) {
        return json.getAsJsonArray(name).asList().stream().map(element).toList();
    }

    private static MemberIdentity identity(JsonObject json) {
        long clusterId = Long.parseUnsignedLong(text(json, "clusterID"), 16);
        return new MemberIdentity(clusterId, Long.parseUnsignedLong(text(json, "memberID"), 16));
    }

    private static List<Member> members(JsonObject json) {
        return list(json, "members", member -> {
            try {
                return MemberFormat.decode(ByteString.copyFromUtf8(member.toString()));
            } catch (IOException e) {
                throw new IllegalArgumentException(e);
            }
        });
    }
}
