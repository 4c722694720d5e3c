package dev.cairn.member.entry;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.lang.management.ManagementFactory;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class RequestTextTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    @Test
    void shouldFormatNestedTransactions() {
        InternalRaftRequest.Builder entry = InternalRaftRequest.newBuilder();
        entry.getHeaderBuilder().setID(7);
        TxnRequest.Builder txn = entry.getTxnBuilder();
        txn.addCompareBuilder().setKey(KEY).setVersion(2);
        txn.addSuccessBuilder().getRequestRangeBuilder().setKey(KEY);
        txn.addSuccessBuilder().getRequestTxnBuilder().addFailureBuilder();

        assertThat(RequestText.of(entry.build()))
                .isEqualTo("header:<ID: 7> txn:<compare:<key: \"k\" version: 2> success:<request_range { key: \"k\" }"
                        + " request_txn:<compare:<> success:<> failure:<>>> failure:<>>");
    }

    /** Event loops format slow requests. The allocated memory measures their work, whatever the machine's speed. */
    @Test
    void shouldNotFormatWhatItCutsOff() {
        RequestOp.Builder put = RequestOp.newBuilder();
        put.getRequestPutBuilder().setKey(KEY);
        TxnRequest txn = TxnRequest.newBuilder()
                .addAllSuccess(Collections.nCopies(200_000, put.build()))
                .build();
        assertThat(RequestText.of(txn)).hasSize((16 << 10) + 3).endsWith("...");
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        assertThat(RequestText.of(txn)).startsWith("compare:<> success:<request_put:<key:\"k\" value_size:0> ");

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(2 << 20);
    }
}
