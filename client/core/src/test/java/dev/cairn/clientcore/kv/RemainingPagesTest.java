package dev.cairn.clientcore.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.client.AsyncEtcdClient;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.clientcore.ScriptedMember;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What a read without a limit returns when memory, time or the history runs out between its pages. */
class RemainingPagesTest {
    private static final Query ALL = Query.prefix("");

    private final ScriptedMember member = new ScriptedMember();
    private final AsyncEtcdClient client = member.client.async();

    private static RangeResponse page(long revision, String key, int valueBytes, boolean more) {
        RangeResponse.Builder page = RangeResponse.newBuilder().setMore(more).setCount(9);
        page.getHeaderBuilder().setRevision(revision);
        page.addKvsBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(ByteString.copyFrom(new byte[valueBytes]));
        return page.build();
    }

    @Test
    void shouldStopAtTheSharedBoundAndLeadOn() {
        CompletableFuture<Page> first = client.get(ALL);
        CompletableFuture<Page> second = client.get(ALL);
        member.answer(page(5, "a", 6000, true));
        member.answer(page(5, "a", 6000, true));
        assertThat(member.answer(page(6, "b", 0, false))).hasFieldOrPropertyWithValue("revision", 5L);

        assertThat(first.getNow(null).toMap()).containsOnlyKeys("a", "b");
        Page partial = second.getNow(null);
        assertThatThrownBy(partial::toMap).hasMessageContainingAll("only 1 of 9 keys", "scan()");
        assertThatThrownBy(partial::keyValues).hasMessageContaining("only 1 of 9 keys");
        assertThat(partial.keyValuesSoFar()).hasSize(1);
        assertThat(partial.next())
                .contains(Query.of(KeyRange.between("a\0", "\0")).atRevision(5).limit(1000));
        assertThat(member.connection.listedBytes).isZero();
    }

    @Test
    void shouldReturnWhatItHasAtTheTimeout() {
        CompletableFuture<Page> read = client.get(ALL);
        member.answer(page(5, "a", 0, true));
        member.advance(Duration.ofSeconds(10));

        assertThat(read.getNow(null).isPartial()).isTrue();
        assertThat(member.isIdle()).isTrue();
    }

    @Test
    void shouldBeginAgainAfterACompactionOrARestore() {
        CompletableFuture<Page> read = client.get(ALL);
        member.answer(page(5, "compacted", 0, true));
        member.answer(EtcdError.COMPACTED.status());
        member.answer(page(7, "former", 0, true));
        member.connection.leaveCluster(() -> {});
        member.answer(Status.UNAVAILABLE);
        member.advance(Duration.ofSeconds(1));
        member.answer(page(7, "mixed", 0, false));
        member.answer(page(8, "a", 0, true));
        member.answer(EtcdError.RESPONSE_TOO_LARGE.status());
        member.answer(page(8, "b", 0, false));

        assertThat(read.getNow(null).toMap()).containsOnlyKeys("a", "b");
    }

    @Test
    void shouldNotFailATransactionThatHasRun() {
        CompletableFuture<TxnResult> commit =
                client.commit(Txn.of(Op.put("a", ""), Op.get(ALL), Op.get(ALL), Op.get(ALL), Op.get(ALL)));
        TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(true);
        response.addResponsesBuilder();
        Stream.of("a", "b", "c", "d")
                .forEach(key -> response.addResponsesBuilder().setResponseRange(page(5, key, 0, true)));
        member.answer(response.build());
        member.answer(EtcdError.COMPACTED.status());
        member.advance(Duration.ofSeconds(10));

        assertThat(commit.getNow(null).pages()).hasSize(4).allMatch(Page::isPartial);
    }
}
