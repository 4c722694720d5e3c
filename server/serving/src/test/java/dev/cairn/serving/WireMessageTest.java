package dev.cairn.serving;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.StringValue;
import dev.cairn.memory.ResponseReservation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: a message that consists of parts has the same bytes, however the transport reads it. */
class WireMessageTest {
    private static final List<ByteString> PARTS = List.of(
            ByteString.copyFromUtf8("head"),
            ByteString.EMPTY,
            ByteString.copyFromUtf8("a longer event"),
            ByteString.copyFromUtf8("b"));
    private static final String WHOLE = "heada longer eventb";

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 4, 5, 18, 19, 100})
    void shouldReadInPiecesOfAnySize(int piece) throws IOException {
        try (WireMessage stream = WireMessage.ofParts(
                Empty.getDefaultInstance(), PARTS, WHOLE.length(), 0, ResponseReservation.UNCOUNTED)) {
            StringBuilder read = new StringBuilder();
            ByteBuffer some = ByteBuffer.allocateDirect(piece);
            while (stream.read(some.clear()) > 0) {
                read.append(ByteString.copyFrom(some.flip()).toStringUtf8());
                assertThat(stream.available()).isEqualTo(WHOLE.length() - read.length());
            }
            assertThat(read).hasToString(WHOLE);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5, 100})
    void shouldEncodeAGeneratedMessageInPiecesOfAnySize(int piece) throws IOException {
        StringValue generated = StringValue.of(WHOLE);
        try (WireMessage message = WireMessage.of(generated, ResponseReservation.UNCOUNTED)) {
            assertThat(WireMessage.unwrap(message)).isSameAs(generated);
            assertThat(message.readNBytes(piece)).hasSize(Math.min(piece, generated.getSerializedSize()));
            assertThat(message.available()).isEqualTo(Math.max(0, generated.getSerializedSize() - piece));
        }
        assertThat(WireMessage.of(generated, ResponseReservation.UNCOUNTED).readAllBytes())
                .isEqualTo(generated.toByteArray());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 7, 12, 100})
    void shouldCloseAllSourcesWhereverTheReadingEnds(int read) throws IOException {
        List<Ones> sources = List.of(new Ones(5), new Ones(6));
        WireMessage message = new WireMessage.Builder()
                .add(PARTS.get(0))
                .add(sources.get(0))
                .addField(1, new WireMessage.Builder().add(sources.get(1)))
                .build(Empty.getDefaultInstance(), ResponseReservation.UNCOUNTED);
        String whole = "head11111\n\u0006111111";

        assertThat(new String(message.readNBytes(read), StandardCharsets.UTF_8))
                .isEqualTo(whole.substring(0, Math.min(read, whole.length())));
        message.close();

        assertThat(sources).allMatch(source -> source.closed);
    }

    @Test
    void shouldRefuseAndReleaseAMessageThatIsTooLong() {
        Ones source = new Ones(1L << 31);
        assertThatThrownBy(() -> new WireMessage.Builder()
                        .add(source)
                        .build(Empty.getDefaultInstance(), ResponseReservation.UNCOUNTED))
                .hasMessageContaining("larger than max (2147483648 vs. 2147483647)");
        assertThat(source.closed).isTrue();
    }

    private static final class Ones implements WireMessage.Source {
        private final long size;
        private long sent;
        private boolean closed;

        Ones(long size) {
            this.size = size;
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public int bufferBytes() {
            return 0;
        }

        @Override
        public boolean hasMore() {
            return sent < size;
        }

        @Override
        public void read(ByteBuffer target) {
            for (; hasMore() && target.hasRemaining(); sent++) {
                target.put((byte) '1');
            }
        }

        @Override
        public void close() {
            closed = true;
        }
    }
}
