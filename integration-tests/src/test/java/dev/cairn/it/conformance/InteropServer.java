package dev.cairn.it.conformance;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.listen.ClientPort;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Runs the server's client port, set up like in the server, with {@link InteropService} instead of etcd's services.
 * Accepts the server's flags, prints the port
 * of each client URL on its own line, and exits when its standard input is closed.
 */
final class InteropServer {
    private static final Duration GRACE = Duration.ofSeconds(1);

    private InteropServer() {}

    public static void main(String[] arguments) throws IOException {
        if (!(CommandLine.read(List.of(arguments), Map.of()) instanceof Outcome.Start start)) {
            throw new IllegalArgumentException("these flags start no server: " + List.of(arguments));
        }
        ServerStreamTracer.Factory untraced = new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                return new ServerStreamTracer() {};
            }
        };
        ExecutorService streams = Executors.newSingleThreadExecutor();
        Router pages = Router.plain();
        ClientPort.Content content =
                new ClientPort.Content(InteropService.services(streams), List.of(), untraced, pages, pages);
        try (EventLoops loops = EventLoops.open()) {
            ClientPort port = ClientPort.bind(start.config(), MemoryPlan.ofHeap(1 << 30), loops, () -> content);
            port.serve();
            for (SocketAddress address : port.addresses()) {
                System.out.println(((InetSocketAddress) address).getPort());
            }
            while (System.in.read() >= 0) {
                // The input is ignored; only its end matters.
            }
            port.stop(GRACE);
        } finally {
            streams.shutdownNow();
        }
    }
}
