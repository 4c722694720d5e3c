package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: a message that consists of parts has the same bytes, however the transport reads it. */
class ConcatenatedStreamTest {
    private static final List<ByteString> PARTS = List.of(
            ByteString.copyFromUtf8("head"),
            ByteString.EMPTY,
            ByteString.copyFromUtf8("a longer event"),
            ByteString.copyFromUtf8("b"));
    private static final String WHOLE = "heada longer eventb";

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 4, 5, 18, 19, 100})
    void shouldReadInPiecesOfAnySize(int piece) throws IOException {
        try (EncodedStream stream = new ConcatenatedStream(PARTS, WHOLE.length())) {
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
    @ValueSource(ints = {0, 2, 4, 7, 19})
    void shouldDrainUnreadBytes(int begin) throws IOException {
        try (EncodedStream stream = new ConcatenatedStream(PARTS, WHOLE.length())) {
            assertThat(new String(stream.readNBytes(begin), StandardCharsets.UTF_8))
                    .isEqualTo(WHOLE.substring(0, begin));
            ByteArrayOutputStream rest = new ByteArrayOutputStream();

            assertThat(stream.drainTo(rest)).isEqualTo(WHOLE.length() - begin);

            assertThat(rest).hasToString(WHOLE.substring(begin));
            assertThat(stream.available()).isZero();
            assertThat(stream.read()).isEqualTo(-1);
        }
    }
}
