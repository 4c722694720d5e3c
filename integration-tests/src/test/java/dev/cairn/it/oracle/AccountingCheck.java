package dev.cairn.it.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.PrefixUsage;
import dev.cairn.proto.cairnpb.UsageRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.mvccpb.KeyValue;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.util.List;

/** Runs our server with quotas that are never reached, and compares its counts with the keys of the real etcd. */
final class AccountingCheck implements AutoCloseable {
    private static final List<String> PREFIXES = List.of("", "a", "a/");

    private final ManagedChannel ours;
    private final ManagedChannel real;

    AccountingCheck(ServerProcess ourServer, ServerProcess realServer) {
        ours = connect(ourServer);
        real = connect(realServer);
    }

    private static ManagedChannel connect(ServerProcess server) {
        return NettyChannelBuilder.forTarget(server.target())
                .usePlaintext()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
    }

    void around(Runnable calls) {
        AdminGrpc.AdminBlockingStub admin = AdminGrpc.newBlockingStub(ours);
        for (String prefix : PREFIXES) {
            admin.quotaSet(PrefixQuota.newBuilder()
                    .setPrefix(ByteString.copyFromUtf8(prefix))
                    .setMaxBytes(1L << 40)
                    .build());
        }
        calls.run();
        ByteString all = ByteString.copyFrom(new byte[1]);
        List<KeyValue> pairs = KVGrpc.newBlockingStub(real)
                .range(RangeRequest.newBuilder().setKey(all).setRangeEnd(all).build())
                .getKvsList();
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
        ours.shutdownNow();
        real.shutdownNow();
    }
}
