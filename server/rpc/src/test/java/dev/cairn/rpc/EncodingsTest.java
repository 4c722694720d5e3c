package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import java.io.IOException;
import java.io.InputStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EncodingsTest {
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 5000})
    void shouldEncodeLikeTheGeneratedClasses(int keys) throws IOException {
        LeaseTimeToLiveResponse.Builder response = LeaseTimeToLiveResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(7))
                .setID(1)
                .setTTL(2)
                .setGrantedTTL(3);
        for (int i = 0; i < keys; i++) {
            response.addKeys(ByteString.copyFromUtf8("k".repeat(i % 300) + i));
        }
        try (InputStream written = Encodings.timeToLive(response.build(), ResponseReservation.UNCOUNTED)) {
            assertThat(written.readAllBytes()).isEqualTo(response.build().toByteArray());
        }
    }
}
