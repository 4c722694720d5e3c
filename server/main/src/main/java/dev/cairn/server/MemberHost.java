package dev.cairn.server;

import dev.cairn.config.ServerConfig;
import dev.cairn.peers.PeerRoutes;
import dev.cairn.storage.recovery.DiskStorage;
import dev.cairn.storage.recovery.Storage;
import dev.cairn.transport.eventloop.EventLoops;
import io.grpc.ServerInterceptor;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * What differs between a member in its own process and one inside an application. All parts are thread-safe.
 *
 * @param loops the caller closes them after the member
 * @param skippedNanos the sum of all jumps of a virtual clock. Leases and tokens age by it; timeouts do not
 * @param randomBelow returns a random number from 0 to its argument, exclusive
 * @param interceptors see every call of a client before the services do
 * @param onLeader runs on the Raft loop after the leader may have changed, and must not block
 * @param onFailure receives a thread's name and the reason why the member cannot continue; it must end the process or
 *     have another thread stop the member
 */
public record MemberHost(
        EventLoops loops,
        Storage storage,
        PeerRoutes routes,
        LongSupplier skippedNanos,
        LongUnaryOperator randomBelow,
        List<ServerInterceptor> interceptors,
        Runnable onLeader,
        BiConsumer<String, Throwable> onFailure) {
    /** The real disk, network and time. */
    public static MemberHost ofProcess(ServerConfig config, EventLoops loops, BiConsumer<String, Throwable> onFailure) {
        return new MemberHost(
                loops,
                new DiskStorage(config),
                PeerRoutes.DIRECT,
                () -> 0,
                bound -> ThreadLocalRandom.current().nextLong(bound),
                List.of(),
                () -> {},
                onFailure);
    }
}
