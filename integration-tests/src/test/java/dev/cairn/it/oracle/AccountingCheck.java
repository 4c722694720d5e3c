package dev.cairn.it.oracle;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.PrefixUsage;
import dev.cairn.proto.cairnpb.UsageRequest;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.List;

/** Runs our server with quotas that are never reached, and compares its counts with the keys of the real etcd. */
final class AccountingCheck implements AutoCloseable {
    private static final List<String> PREFIXES = List.of("", "a", "a/");

    private final StubClient ours;
    private final StubClient real;

    AccountingCheck(ServerProcess ourServer, ServerProcess realServer) {
        ours = StubClient.of(ourServer).withLargeResponses();
        real = StubClient.of(realServer).withLargeResponses();
    }

    void around(Runnable calls) {
        AdminGrpc.AdminBlockingStub admin = ours.stub(AdminGrpc::newBlockingStub);
        for (String prefix : PREFIXES) {
            admin.quotaSet(PrefixQuota.newBuilder()
                    .setPrefix(ByteString.copyFromUtf8(prefix))
                    .setMaxBytes(1L << 40)
                    .build());
        }
        calls.run();
        List<KeyValue> pairs = real.get(prefixOf("")).getKvsList();
        assertThat(admin.quotaList(NoArguments.getDefaultInstance()).getQuotasList())
                .hasSameSizeAs(PREFIXES)
                .allSatisfy(counters -> {
                    ByteString prefix = counters.getQuota().getPrefix();
                    List<KeyValue> under = pairs.stream()
                            .filter(pair -> pair.getKey().startsWith(prefix))
                            .toList();
                    PrefixUsage scanned = admin.usage(
                                    UsageRequest.newBuilder().setPrefix(prefix).build())
                            .getTotal();
                    assertThat(scanned.getKeys()).isEqualTo(counters.getKeys()).isEqualTo(under.size());
                    assertThat(scanned.getBytes())
                            .isEqualTo(counters.getBytes())
                            .isEqualTo(under.stream()
                                    .mapToLong(pair -> pair.getKey().size()
                                            + pair.getValue().size())
                                    .sum());
                    assertThat(scanned.getLeasedKeys())
                            .isEqualTo(under.stream()
                                    .filter(pair -> pair.getLease() != 0)
                                    .count());
                });
    }

    @Override
    public void close() {
        ours.close();
        real.close();
    }
}
