package dev.cairn.it.heavy;

import static dev.cairn.testing.history.Messages.bytes;

import com.google.common.io.BaseEncoding;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.util.JsonFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Draws the request of one call from its descriptor. A field with a known name points to the {@link StoredKeys}, and
 * the first other string is long. Half of the requests without such a string are padded, so that every RPC also has
 * long requests. Confined to one thread.
 */
final class Arguments {
    /** A million random characters, which the store cannot compress much. */
    static final ByteString LONG_TEXT = randomText();

    static final ByteString LONG_FORM = bytes("value=").concat(LONG_TEXT);

    /**
     * These get no arguments. Other RPCs that could break the cluster are harmless as drawn: no member has the ID of a
     * lease or the ID 0, a quota of 0 is none, and authentication cannot be enabled without the user root.
     */
    private static final Set<String> WITHOUT_ARGUMENTS = Set.of(
            // A valid URL would add a voter that never starts, and members would dial it.
            "etcdserverpb.Cluster.MemberAdd",
            // An active alarm would refuse the writes of later rounds.
            "etcdserverpb.Maintenance.Alarm",
            // A valid version would begin a downgrade.
            "etcdserverpb.Maintenance.Downgrade");

    private static final int DEPTH_MAX = 4;
    private static final int UNKNOWN_FIELD = 10_000;

    private final Random random;
    private final long revision;
    private final long leaderRevision;
    private final long lease;
    private boolean isLong;

    /**
     * @param revision the oldest that is not compacted
     * @param leaderRevision at which the key of the election's leader was created
     * @param lease decides whether a lock or a campaign waits
     */
    Arguments(Random random, long revision, long leaderRevision, long lease) {
        this.random = random;
        this.revision = revision;
        this.leaderRevision = leaderRevision;
        this.lease = lease;
    }

    private static ByteString randomText() {
        byte[] noise = new byte[750_000];
        new Random(0).nextBytes(noise);
        return bytes(BaseEncoding.base64Url().encode(noise));
    }

    /** Returns a request with the prefix that gRPC gives each message. */
    ByteString framed(MethodDescriptor method) {
        Message.Builder message = request(method).toBuilder();
        if (isPadded()) {
            var padding = UnknownFieldSet.Field.newBuilder().addLengthDelimited(LONG_TEXT);
            message.setUnknownFields(UnknownFieldSet.newBuilder()
                    .addField(UNKNOWN_FIELD, padding.build())
                    .build());
        }
        ByteString encoded = message.build().toByteString();
        return bytes("\0")
                .concat(ByteString.copyFrom(Ints.toByteArray(encoded.size())))
                .concat(encoded);
    }

    ByteString json(MethodDescriptor method) {
        try {
            String text = JsonFormat.printer().preservingProtoFieldNames().print(request(method));
            return bytes("{" + " ".repeat(isPadded() ? LONG_TEXT.size() : 0) + text.substring(1));
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    int keyNumber() {
        return random.nextInt(StoredKeys.LONG_VALUES);
    }

    private boolean isPadded() {
        return !isLong && random.nextBoolean();
    }

    private Message request(MethodDescriptor method) {
        return WITHOUT_ARGUMENTS.contains(method.getFullName())
                ? DynamicMessage.getDefaultInstance(method.getInputType())
                : message(method.getInputType(), 0);
    }

    private Message message(Descriptor type, int depth) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : depth < DEPTH_MAX ? type.getFields() : List.<FieldDescriptor>of()) {
            OneofDescriptor choice = field.getRealContainingOneof();
            if (field.isRepeated()) {
                // Half of the lists are empty, or else filters and comparisons would leave little to respond with.
                for (int i = random.nextInt(4); i > 1; i--) {
                    message.addRepeatedField(field, value(field, depth));
                }
            } else if (choice == null || !message.hasOneof(choice) && isChosen(field, choice)) {
                message.setField(field, value(field, depth));
            }
        }
        return message.build();
    }

    /** Prefers the first alternatives, which do the main work, such as the creation of a watcher. */
    private boolean isChosen(FieldDescriptor field, OneofDescriptor choice) {
        return field.equals(choice.getField(choice.getFieldCount() - 1)) || random.nextBoolean();
    }

    private Object value(FieldDescriptor field, int depth) {
        String name = field.getName();
        return switch (field.getJavaType()) {
            case MESSAGE -> message(field.getMessageType(), depth + 1);
            case ENUM -> {
                var values = field.getEnumType().getValues();
                yield values.get(random.nextBoolean() ? 0 : random.nextInt(values.size()));
            }
            // A put that has a value or a lease is invalid if it also ignores it.
            case BOOLEAN -> !name.startsWith("ignore_") && random.nextBoolean();
            case BYTE_STRING -> text(field);
            case STRING -> text(field).toStringUtf8();
            case LONG ->
                switch (name) {
                    case "lease", "ID" -> lease;
                    case "revision", "start_revision" -> revision;
                    case "rev" -> leaderRevision;
                    default -> 0L;
                };
            case INT -> 0;
            case FLOAT -> 0f;
            case DOUBLE -> 0d;
        };
    }

    private ByteString text(FieldDescriptor field) {
        boolean ofLeader = field.getContainingType().getName().equals("LeaderKey");
        return switch (field.getName()) {
            case "key" -> ofLeader ? StoredKeys.LEADER_KEY : StoredKeys.key(keyNumber());
            case "range_end" -> random.nextBoolean() ? StoredKeys.END : ByteString.EMPTY;
            case "prefix", "from" -> StoredKeys.PREFIX;
            case "name", "user", "role" -> bytes(StoredKeys.NAME);
            case "separator", "text", "password" -> bytes("k");
            case "service" -> ByteString.EMPTY;
            default -> {
                // A second long string would exceed the limit of a request.
                ByteString text = isLong ? bytes("short") : LONG_TEXT;
                isLong = true;
                yield text;
            }
        };
    }
}
