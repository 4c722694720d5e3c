package consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cairn.client.Query;
import dev.cairn.embedded.EtcdNode;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.options.GetOption;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** One caller of a node on disk: the client in the process beside jetcd over loopback. Run by embedded/benchmark. */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 4)
@Measurement(iterations = 2, time = 2)
@Fork(1)
public class ClientBenchmark {
    private static final int KEYS = 1000;
    private static final String VALUE = "v".repeat(256);
    private static final GetOption SERIALIZABLE =
            GetOption.builder().withSerializable(true).build();

    private Path directory;
    private EtcdNode node;
    private Client jetcd;
    private KV remote;
    private int turn;

    @Setup
    public void start() throws Exception {
        URI uri;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            uri = URI.create("http://127.0.0.1:" + free.getLocalPort());
        }
        directory = Files.createTempDirectory("benchmark");
        node = EtcdNode.builder().dataDirectory(directory).clientUri(uri).start();
        jetcd = Client.builder().endpoints(uri).build();
        remote = jetcd.getKVClient();
        for (int i = 0; i < KEYS; i++) {
            putInProcess();
        }
    }

    @TearDown
    public void stop() throws IOException {
        jetcd.close();
        node.close();
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder())
                    .forEach(file -> file.toFile().delete());
        }
    }

    private String nextKey() {
        turn = (turn + 1) % KEYS;
        return "/keys/" + turn;
    }

    @Benchmark
    public Object getInProcess() {
        return node.client()
                .get(Query.key(nextKey()).serializable())
                .first()
                .orElseThrow()
                .bytes();
    }

    @Benchmark
    public Object getWithJetcd() {
        return remote.get(ByteSequence.from(nextKey(), UTF_8), SERIALIZABLE)
                .join()
                .getKvs()
                .get(0)
                .getValue()
                .getBytes();
    }

    @Benchmark
    public long putInProcess() {
        return node.client().put(nextKey(), VALUE);
    }

    @Benchmark
    public long putWithJetcd() {
        return remote.put(ByteSequence.from(nextKey(), UTF_8), ByteSequence.from(VALUE, UTF_8))
                .join()
                .getHeader()
                .getRevision();
    }
}
