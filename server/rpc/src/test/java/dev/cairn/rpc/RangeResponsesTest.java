package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RangeStreamResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.serving.WireMessage;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: the custom encoding equals that of the generated classes, byte for byte. */
class RangeResponsesTest {
    private static final ResponseHeader HEADER = ResponseHeader.newBuilder()
            .setClusterId(-1)
            .setMemberId(7)
            .setRevision(300)
            .setRaftTerm(2)
            .build();

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3, 1000})
    void shouldEncodeLikeTheGeneratedClass(int keys) throws IOException {
        for (boolean more : new boolean[] {false, true}) {
            RangeResult result = result(keys, more);
            RangeResponse expected =
                    result.toResponse().toBuilder().setHeader(HEADER).build();
            try (WireMessage stream = KvResponses.range(HEADER, result, ResponseReservation.UNCOUNTED)) {
                assertThat(stream.available()).isEqualTo(expected.getSerializedSize());
                assertThat(stream.readAllBytes()).isEqualTo(expected.toByteArray());
                assertThat(stream.read()).isEqualTo(-1);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3, 1000})
    void shouldEncodeChunksOfAStream(int keys) throws IOException {
        for (boolean last : new boolean[] {false, true}) {
            RangeResult result = result(keys, true);
            RangeResult shown = last ? result : new RangeResult(300, 0, false, result.keyValues());
            RangeResponse.Builder expected = shown.toResponse().toBuilder().clearHeader();
            if (last) {
                expected.setHeader(HEADER);
            }
            byte[] bytes = RangeStreamResponse.newBuilder()
                    .setRangeResponse(expected)
                    .build()
                    .toByteArray();

            try (InputStream stream = KvResponses.chunk(last ? HEADER : null, shown, ResponseReservation.UNCOUNTED)) {
                assertThat(stream.available()).isEqualTo(bytes.length);
                assertThat(stream.readAllBytes()).isEqualTo(bytes);
            }
        }
    }

    private static RangeResult result(int keys, boolean more) {
        List<ByteString> keyValues = new ArrayList<>();
        for (int i = 0; i < keys; i++) {
            keyValues.add(KeyValue.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key" + i))
                    .setValue(ByteString.copyFrom(new byte[i * 37]))
                    .setModRevision(i + 1)
                    .build()
                    .toByteString());
        }
        return new RangeResult(300, keys == 0 ? 0 : keys + 5, more, keyValues);
    }
}
