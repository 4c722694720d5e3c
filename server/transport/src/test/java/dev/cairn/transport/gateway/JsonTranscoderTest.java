package dev.cairn.transport.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.testing.Seed;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that the JSON of a long message is the same whether it is written in pieces or at once. Uses random responses
 * of all calls.
 */
@Timeout(600)
class JsonTranscoderTest {
    private static final int MESSAGES = 400;

    /** A control character takes six bytes in JSON. */
    private static final int PIECE_BYTES_MAX = 8 * JsonTranscoder.PIECE_BYTES;

    /** The default instances of the response types of all gateway calls. */
    private static List<Message> responses() {
        List<Message> types = new ArrayList<>();
        for (MethodDescriptor<?, ?> method : Map.copyOf(Routes.all()).values()) {
            types.add((Message)
                    ((MethodDescriptor.PrototypeMarshaller<?>) method.getResponseMarshaller()).getMessagePrototype());
        }
        return types;
    }

    private static Message random(Message type, Random random, int depth) {
        Message.Builder message = type.newBuilderForType();
        for (FieldDescriptor field : type.getDescriptorForType().getFields()) {
            if (random.nextInt(4) == 0 || depth > 4) {
                continue;
            }
            if (field.isRepeated()) {
                for (int i = random.nextInt(random.nextInt(10) == 0 ? 300 : 5); i > 0; i--) {
                    message.addRepeatedField(field, value(message, field, random, depth));
                }
            } else {
                message.setField(field, value(message, field, random, depth));
            }
        }
        return message.build();
    }

    private static Object value(Message.Builder message, FieldDescriptor field, Random random, int depth) {
        return switch (field.getJavaType()) {
            case INT -> random.nextInt();
            case LONG -> random.nextBoolean() ? random.nextLong() : 0L;
            case FLOAT -> random.nextFloat();
            case DOUBLE -> random.nextDouble();
            case BOOLEAN -> random.nextBoolean();
            case STRING -> "\"<tëxt>\n".repeat(random.nextInt(3));
            case BYTE_STRING -> {
                byte[] bytes = new byte[random.nextInt(random.nextInt(8) == 0 ? 100_000 : 20)];
                random.nextBytes(bytes);
                yield ByteString.copyFrom(bytes);
            }
            case ENUM ->
                field.getEnumType()
                        .getValues()
                        .get(random.nextInt(field.getEnumType().getValues().size()));
            case MESSAGE -> random(message.newBuilderForField(field).getDefaultInstanceForType(), random, depth + 1);
        };
    }

    /** Encodes the message like the store does: the header may occur twice, and lists follow all other fields. */
    private static byte[] listsLast(Message message) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        Message.Builder lists = message.toBuilder();
        Message.Builder singles = message.toBuilder();
        for (FieldDescriptor field : message.getAllFields().keySet()) {
            (field.isRepeated() || isLong(message, field) ? singles : lists).clearField(field);
        }
        singles.build().writeTo(out);
        FieldDescriptor header = message.getDescriptorForType().findFieldByName("header");
        if (header != null && singles.hasField(header)) {
            message.newBuilderForType()
                    .setField(header, singles.getField(header))
                    .build()
                    .writeTo(out);
        }
        for (Map.Entry<FieldDescriptor, Object> field : lists.getAllFields().entrySet()) {
            if (field.getKey().getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
                message.newBuilderForType()
                        .setField(field.getKey(), field.getValue())
                        .build()
                        .writeTo(out);
                continue;
            }
            for (Object element : field.getValue() instanceof List<?> all ? all : List.of(field.getValue())) {
                out.writeTag(field.getKey().getNumber(), WireFormat.WIRETYPE_LENGTH_DELIMITED);
                out.writeByteArrayNoTag(listsLast((Message) element));
            }
        }
        out.flush();
        return bytes.toByteArray();
    }

    private static boolean isLong(Message message, FieldDescriptor field) {
        Object value = message.getField(field);
        return value instanceof Message inner && inner.getSerializedSize() > JsonTranscoder.PIECE_BYTES / 3
                || value instanceof ByteString bytes && bytes.size() > JsonTranscoder.PIECE_BYTES;
    }

    private static String transcode(Message type, byte[] encoded) throws IOException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        LongMessage message = new LongMessage(type, new ByteArrayInputStream(encoded), encoded.length);
        try (JsonTranscoder json = new JsonTranscoder(message, "<", ">")) {
            for (byte[] piece = json.next(); piece != null; piece = json.next()) {
                assertThat(piece.length).isPositive().isLessThan(PIECE_BYTES_MAX);
                text.writeBytes(piece);
            }
        }
        return text.toString(UTF_8);
    }

    @Test
    void shouldWriteTheSameJsonInPieces() {
        long seed = Seed.choose();
        Random random = new Random(seed);
        List<Message> types = responses();
        for (int i = 0; i < MESSAGES; i++) {
            Message message = random(types.get(random.nextInt(types.size())), random, 0);
            String whole = "<" + new String(MessageWriter.response(message), UTF_8) + ">";
            try {
                boolean same = whole.equals(transcode(message.getDefaultInstanceForType(), message.toByteArray()))
                        && whole.equals(transcode(message.getDefaultInstanceForType(), listsLast(message)));
                assertThat(same)
                        .as("message %s, %s", i, message.getDescriptorForType().getName())
                        .isTrue();
            } catch (IOException | AssertionError e) {
                throw new AssertionError(Seed.replay(seed), e);
            }
        }
    }

    @Test
    void shouldFailWhenAFieldComesTooLate() throws IOException {
        RangeResponse list = RangeResponse.newBuilder()
                .addKvs(KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[100_000])))
                .build();
        RangeResponse header = RangeResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(7))
                .build();
        byte[] encoded = list.toByteString().concat(header.toByteString()).toByteArray();
        assertThatThrownBy(() -> transcode(list, encoded))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("field 1");
    }

    @Test
    void shouldCloseItsInput() throws IOException {
        AtomicBoolean closed = new AtomicBoolean();
        InputStream encoded = new ByteArrayInputStream(new byte[0]) {
            @Override
            public void close() {
                closed.set(true);
            }
        };
        JsonTranscoder json =
                new JsonTranscoder(new LongMessage(RangeResponse.getDefaultInstance(), encoded, 0), "", "");
        assertThat(json.next()).isEqualTo("{}".getBytes(UTF_8));
        assertThat(json.next()).isNull();
        assertThat(closed).isFalse();
        json.close();
        assertThat(closed).isTrue();
    }
}
