package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.auth.AuthStore;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.auth.UserTokens;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.request.NoLeaseKeys;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AuthGuardTest {
    private final MvccStore tables = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final StatusBoard status = new StatusBoard(1, () -> 0, NanoClock.SYSTEM);
    private final Access access = new Access(
            new AuthStore(tables, UserTokens.STATELESS),
            TokenProviders.none(),
            new RequestAuthorizer(new NoLeaseKeys()),
            status,
            read -> read.complete(0L),
            (executor, then) -> then.complete(true),
            false);

    @AfterEach
    void close() {
        tables.close();
    }

    private static ServerServiceDefinition service(String name, String method) {
        return ServerServiceDefinition.builder(name)
                .addMethod(
                        KVGrpc.getPutMethod().toBuilder()
                                .setFullMethodName(name + "/" + method)
                                .build(),
                        (call, metadata) -> {
                            throw new IllegalStateException("nobody calls");
                        })
                .build();
    }

    @Test
    void shouldNotServeMethodThatIsNotInTheTable() {
        assertThatThrownBy(() -> AuthGuard.of(service("etcdserverpb.KV", "Steal"), access))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("etcdserverpb.KV/Steal");
        ServerServiceDefinition health = service("grpc.health.v1.Health", "Check");
        assertThat(handler(AuthGuard.of(health, access), "grpc.health.v1.Health/Check"))
                .isSameAs(handler(health, "grpc.health.v1.Health/Check"));
    }

    @Test
    void shouldGuardOnlyStreamsAndMethodsCheckedOnArrival() {
        ServerServiceDefinition kv = new KVGrpc.KVImplBase() {}.bindService();
        ServerServiceDefinition guardedKv = AuthGuard.of(kv, access);
        for (String open : List.of("Range", "Put", "DeleteRange", "Txn")) {
            assertThat(handler(guardedKv, "etcdserverpb.KV/" + open))
                    .as(open)
                    .isSameAs(handler(kv, "etcdserverpb.KV/" + open));
        }
        assertThat(handler(guardedKv, "etcdserverpb.KV/Compact")).isNotSameAs(handler(kv, "etcdserverpb.KV/Compact"));
        assertThat(handler(guardedKv, "etcdserverpb.KV/RangeStream"))
                .isNotSameAs(handler(kv, "etcdserverpb.KV/RangeStream"));
        ServerServiceDefinition maintenance = new MaintenanceGrpc.MaintenanceImplBase() {}.bindService();
        ServerServiceDefinition guarded = AuthGuard.of(maintenance, access);
        for (ServerMethodDefinition<?, ?> method : maintenance.getMethods()) {
            String name = method.getMethodDescriptor().getFullMethodName();
            assertThat(handler(guarded, name)).as(name).isNotSameAs(handler(maintenance, name));
        }
    }

    private static ServerCallHandler<?, ?> handler(ServerServiceDefinition service, String method) {
        ServerMethodDefinition<?, ?> definition = service.getMethod(method);
        return Objects.requireNonNull(definition).getServerCallHandler();
    }
}
