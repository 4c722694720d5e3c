package dev.cairn.member.membership;

import com.google.gson.stream.JsonReader;
import com.google.protobuf.ByteString;
import dev.cairn.json.JsonWriter;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.IdSet;
import java.io.IOException;
import java.io.StringReader;
import java.math.BigInteger;
import java.util.List;

/**
 * The Raft configuration in the {@code meta} bucket: JSON with etcd's keys, without empty lists.
 *
 * <pre>{"voters":[N,...],"learners":[N,...],"auto_leave":false}</pre>
 *
 * <p>It is derived from the members. etcd changes one member at a time, so a joint configuration never has to be
 * stored.
 */
public final class ConfStateFormat {
    private ConfStateFormat() {}

    public static ByteString encode(Cluster.View view) {
        JsonWriter json = new JsonWriter().beginObject();
        list(json, "voters", view.members().stream().filter(m -> !m.learner()).toList());
        list(json, "learners", view.members().stream().filter(Member::learner).toList());
        return ByteString.copyFromUtf8(
                json.field("auto_leave", false).endObject().toString());
    }

    /** The same configuration as an object of the Raft core. */
    public static ConfState confState(Cluster.View view) {
        return new ConfState(IdSet.of(ids(view, false)), IdSet.of(ids(view, true)), IdSet.EMPTY, IdSet.EMPTY, false);
    }

    /**
     * Reads the voters from a stored configuration.
     *
     * @throws IOException when the text is not JSON of this form
     */
    public static IdSet voters(ByteString json) throws IOException {
        IdSet voters = IdSet.EMPTY;
        try (JsonReader in = new JsonReader(new StringReader(json.toStringUtf8()))) {
            in.beginObject();
            while (in.hasNext()) {
                if (!in.nextName().equals("voters")) {
                    in.skipValue();
                    continue;
                }
                in.beginArray();
                while (in.hasNext()) {
                    voters = voters.with(new BigInteger(in.nextString()).longValue());
                }
                in.endArray();
            }
            in.endObject();
        } catch (IllegalStateException | NumberFormatException e) {
            throw new IOException("invalid confState: " + json.toStringUtf8(), e);
        }
        return voters;
    }

    private static long[] ids(Cluster.View view, boolean learners) {
        return view.members().stream()
                .filter(m -> m.learner() == learners)
                .mapToLong(Member::id)
                .toArray();
    }

    private static void list(JsonWriter json, String name, List<Member> members) {
        if (!members.isEmpty()) {
            json.name(name).beginArray();
            for (Member member : members) {
                json.unsigned(member.id());
            }
            json.endArray();
        }
    }
}
