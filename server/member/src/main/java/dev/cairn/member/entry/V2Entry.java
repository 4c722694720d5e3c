package dev.cairn.member.entry;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.membershippb.Attributes;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A request to the v2 store, which etcd 3.5 writes to the log in place of an {@code InternalRaftRequest}. It publishes
 * members and sets the cluster version this way, even if its v2 API is off. Immutable.
 *
 * <pre>
 * field 1: ID   2: method   3: path   4: value   (others are not read)
 * </pre>
 */
public record V2Entry(String method, String path, String value) {
    /** What the operator can do about keys that only the members of etcd hold. */
    public static final String REMEDY =
            "stop the clients of the v2 API, copy their keys from a member of etcd, and start"
                    + " Cairn with --v2-deprecation=write-only-skip-check; see docs/operate/migration.md#from-etcd-35";

    /** The tag of the ID. Other entries begin with their request or their header. */
    private static final byte FIRST_BYTE = 0x08;

    private static final int METHOD_FIELD = 2;
    private static final int PATH_FIELD = 3;
    private static final int VALUE_FIELD = 4;

    private static final Set<String> WRITES = Set.of("PUT", "POST", "DELETE");
    private static final Set<String> OTHERS = Set.of("QGET", "SYNC");
    private static final Pattern ATTRIBUTES = Pattern.compile("/0/members/([0-9a-f]{1,16})/attributes");

    /** Null for any other entry. */
    public static @Nullable V2Entry of(Entry entry) {
        ByteString data = entry.data();
        if (entry.type() != EntryType.NORMAL || data.isEmpty() || data.byteAt(0) != FIRST_BYTE) {
            return null;
        }
        try {
            UnknownFieldSet fields = UnknownFieldSet.parseFrom(data);
            String method = text(fields, METHOD_FIELD);
            return WRITES.contains(method) || OTHERS.contains(method)
                    ? new V2Entry(method, text(fields, PATH_FIELD), text(fields, VALUE_FIELD))
                    : null;
        } catch (InvalidProtocolBufferException e) {
            // Not a request at all, which the apply step reports.
            return null;
        }
    }

    private static String text(UnknownFieldSet fields, int number) {
        List<ByteString> found = fields.getField(number).getLengthDelimitedList();
        return found.isEmpty() ? "" : found.getFirst().toStringUtf8();
    }

    /** Whether a client of the v2 API has changed a key. */
    public boolean writesKey() {
        return WRITES.contains(method) && path.startsWith("/1");
    }

    /** Like {@link #writesKey}, but not for a deletion, which holds nothing that could be lost. */
    public boolean setsKey() {
        return writesKey() && !method.equals("DELETE");
    }

    /** The request with the same effect on the cluster; null if there is none. */
    public @Nullable InternalRaftRequest asV3() {
        if (!method.equals("PUT")) {
            return null;
        }
        InternalRaftRequest.Builder request = InternalRaftRequest.newBuilder();
        if (path.equals("/0/version")) {
            request.getClusterVersionSetBuilder().setVer(value);
            return request.build();
        }
        Matcher member = ATTRIBUTES.matcher(path);
        if (!member.matches()) {
            return null;
        }
        request.getClusterMemberAttrSetBuilder()
                .setMemberID(Long.parseUnsignedLong(member.group(1), 16))
                .setMemberAttributes(attributes());
        return request.build();
    }

    private Attributes.Builder attributes() {
        JsonObject json = JsonParser.parseString(value).getAsJsonObject();
        Attributes.Builder attributes = Attributes.newBuilder();
        if (json.has("name")) {
            attributes.setName(json.get("name").getAsString());
        }
        if (json.get("clientURLs") instanceof JsonArray urls) {
            urls.forEach(url -> attributes.addClientUrls(url.getAsString()));
        }
        return attributes;
    }
}
