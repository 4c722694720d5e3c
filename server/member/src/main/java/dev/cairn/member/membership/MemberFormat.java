package dev.cairn.member.membership;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonWriter;
import java.io.IOException;
import java.io.StringReader;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * A member as JSON, with the keys in etcd's order. It is the value in the {@code members} bucket and the context of a
 * configuration change. IDs are unsigned decimal numbers. {@code isLearner}, {@code name} and {@code clientURLs} are
 * omitted when empty.
 *
 * <pre>{"id":N,"peerURLs":["..."],"isLearner":true,"name":"...","clientURLs":["..."],"isPromote":true}</pre>
 *
 * <p>The context that adds a learner may end with {@code "isRequested":true}, and with {@code "maxLearners":N}, see
 * {@link EntrySettings}.
 */
public final class MemberFormat {
    private MemberFormat() {}

    /**
     * The context of a configuration change.
     *
     * @param promote whether the change turns an existing learner into a voter
     * @param learnersMax the proposer's limit on learners; empty if the change does not name one
     * @param requested whether the member is added at its own request, and not by an operator
     */
    public record Change(Member member, boolean promote, OptionalInt learnersMax, boolean requested) {
        public Change(Member member, boolean promote) {
            this(member, promote, OptionalInt.empty(), false);
        }

        /** The addition of a learner at its own request. */
        public static Change requestedBy(Member learner) {
            return new Change(learner, false, OptionalInt.empty(), true);
        }
    }

    /** Encodes a value of the {@code members} bucket. */
    public static ByteString encode(Member member) {
        return ByteString.copyFromUtf8(write(new Change(member, false)));
    }

    /** Encodes the context of a configuration change. */
    public static ByteString encodeChange(Change change) {
        return ByteString.copyFromUtf8(write(change));
    }

    /** Adds a limit on learners to a context that this class has encoded. */
    static ByteString withLearnersMax(ByteString context, int learnersMax) {
        try {
            Change change = decodeChange(context);
            return encodeChange(
                    new Change(change.member(), change.promote(), OptionalInt.of(learnersMax), change.requested()));
        } catch (IOException e) {
            throw new IllegalArgumentException("invalid context of configuration change", e);
        }
    }

    public static Member decode(ByteString json) throws IOException {
        return decodeChange(json).member();
    }

    /** @throws IOException when the text is not JSON of this form */
    public static Change decodeChange(ByteString json) throws IOException {
        long id = 0;
        List<String> peerUrls = List.of();
        boolean learner = false;
        boolean promote = false;
        boolean requested = false;
        OptionalInt learnersMax = OptionalInt.empty();
        String name = "";
        List<String> clientUrls = List.of();
        try (JsonReader in = new JsonReader(new StringReader(json.toStringUtf8()))) {
            in.beginObject();
            while (in.hasNext()) {
                switch (in.nextName()) {
                    case "id" -> id = new BigInteger(in.nextString()).longValue();
                    case "peerURLs" -> peerUrls = strings(in);
                    case "isLearner" -> learner = in.nextBoolean();
                    case "isPromote" -> promote = in.nextBoolean();
                    case "isRequested" -> requested = in.nextBoolean();
                    case "name" -> name = in.nextString();
                    case "clientURLs" -> clientUrls = strings(in);
                    case "maxLearners" -> learnersMax = OptionalInt.of(in.nextInt());
                    default -> in.skipValue();
                }
            }
            in.endObject();
        } catch (IllegalStateException | NumberFormatException e) {
            throw new IOException("invalid member: " + json.toStringUtf8(), e);
        }
        return new Change(new Member(id, peerUrls, learner, name, clientUrls), promote, learnersMax, requested);
    }

    private static String write(Change change) {
        Member member = change.member();
        boolean promote = change.promote();
        JsonWriter json = new JsonWriter(JsonEscapes.MEMBERS).beginObject();
        json.name("id").unsigned(member.id());
        json.name("peerURLs").strings(promote && member.peerUrls().isEmpty() ? null : member.peerUrls());
        json.optional("isLearner", member.learner()).optional("name", member.name());
        json.optional("clientURLs", member.clientUrls()).optional("isPromote", promote);
        json.optional("isRequested", change.requested());
        change.learnersMax().ifPresent(limit -> json.field("maxLearners", limit));
        return json.endObject().toString();
    }

    private static List<String> strings(JsonReader in) throws IOException {
        if (in.peek() == JsonToken.NULL) {
            in.nextNull();
            return List.of();
        }
        List<String> values = new ArrayList<>();
        in.beginArray();
        while (in.hasNext()) {
            values.add(in.nextString());
        }
        in.endArray();
        return values;
    }
}
