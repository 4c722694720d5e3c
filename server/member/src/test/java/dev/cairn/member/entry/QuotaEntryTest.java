package dev.cairn.member.entry;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class QuotaEntryTest {
    @Test
    void shouldReadAnEntryOfTheFirstFormat() throws IOException {
        InternalRaftRequest entry = InternalRaftRequest.parseFrom(ByteString.fromHex("82d30e050a01611007"));

        assertThat(QuotaEntry.in(entry))
                .isEqualTo(PrefixQuota.newBuilder()
                        .setPrefix(ByteString.copyFromUtf8("a"))
                        .setMaxKeys(7)
                        .build());
    }

    @Test
    void shouldIgnoreTheFieldsThatAnEarlierReleaseHasLoggedWithoutKnowingThem() throws IOException {
        InternalRaftRequest entry = InternalRaftRequest.parseFrom(ByteString.fromHex("82d30e090a0161100730013801"));

        assertThat(QuotaEntry.in(entry))
                .isEqualTo(PrefixQuota.newBuilder()
                        .setPrefix(ByteString.copyFromUtf8("a"))
                        .setMaxKeys(7)
                        .build());
    }
}
