package dev.cairn.bench.work;

import com.google.protobuf.ByteString;
import dev.cairn.bench.load.Keys;
import dev.cairn.bench.load.OpenLoop;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.load.Requests;
import dev.cairn.bench.process.Channels;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Programs;
import dev.cairn.bench.process.Server;
import dev.cairn.bench.process.Setting;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The program of {@code bench/replica}. The same steady load goes to three voters and then to their replica, and the
 * CPU of both is compared. Confined to one thread.
 */
@Command(name = "bench/replica", mixinStandardHelpOptions = true)
public final class ReplicaOffload implements Callable<Integer> {
    private static final int CONNECTIONS = 6;
    private static final int KEYS_PER_LIST = 500;
    private static final int LISTS_PER_SECOND = 300;
    private static final int WATCHERS = 1000;
    private static final int PUTS_PER_SECOND = 100;
    private static final ByteString REST_OF_VALUE = Keys.value(Keys.VALUE_BYTES - Long.BYTES);

    @Option(names = "--ours", required = true, description = "Start script of Cairn.")
    private Path ours = Path.of("");

    @Option(names = "--oracle", required = true, description = "Directory with etcd's test certificates.")
    private Path oracle = Path.of("");

    @Option(
            names = "--programs",
            required = true,
            description = "Directory into which the Go modules of bench are built.")
    private Path own = Path.of("");

    @Parameters(arity = "0..1", description = "Length of each of the twelve rounds (default: ${DEFAULT-VALUE}).")
    private double seconds = 10;

    /** In percent of one core. */
    private record Cpu(double voters, double replica) {}

    private interface Load {
        Cpu on(Channels servers) throws IOException;
    }

    private interface Work {
        void run() throws IOException;
    }

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new ReplicaOffload()).execute(arguments));
    }

    @Override
    public Integer call() throws IOException {
        Path scratch = Path.of(System.getProperty("java.io.tmpdir"));
        try (Members voters = Members.start(Setting.THREE_MEMBERS, ours, new Programs(oracle, own), scratch);
                Server replica = voters.addReplica(ours)) {
            Preload.keys(voters, Keys.SPACE);
            new Rounds(voters, replica, seconds).print();
        }
        return 0;
    }

    private record Rounds(Members voters, Server replica, double seconds) {
        void print() throws IOException {
            System.out.println("CPU in percent of one core; that of the voters is the sum of all three.\n");
            System.out.println(
                    "| load | voters, when they serve it | voters, when the replica does | replica | taken over |");
            System.out.println("|---|--:|--:|--:|--:|");
            printRow(LISTS_PER_SECOND + " linearizable lists of " + KEYS_PER_LIST + " keys a second", this::lists);
            printRow(WATCHERS + " watchers, " + PUTS_PER_SECOND + " puts a second to the voters", this::watches);
        }

        private void printRow(String name, Load load) throws IOException {
            Channels toReplica = number -> voters.open(replica);
            // The first rounds let the JVMs compile their code.
            for (int round = 0; round < 2; round++) {
                load.on(voters);
                load.on(toReplica);
            }
            Cpu direct = load.on(voters);
            Cpu offloaded = load.on(toReplica);
            System.out.printf(
                    Locale.ROOT,
                    "| %s | %.1f | %.1f | %.1f | %.0f %% |%n",
                    name,
                    direct.voters(),
                    offloaded.voters(),
                    offloaded.replica(),
                    100 * (1 - offloaded.voters() / direct.voters()));
        }

        private Cpu lists(Channels servers) throws IOException {
            try (OpenLoop lists = new OpenLoop(servers, CONNECTIONS, Requests.range(KEYS_PER_LIST))) {
                return measure(() -> lists.run(LISTS_PER_SECOND, seconds).withoutFailure());
            }
        }

        private Cpu watches(Channels servers) throws IOException {
            // A new key, because a member that lags would send new watchers the last events of the round before.
            ByteString key = ByteString.copyFromUtf8("watched-" + System.nanoTime());
            AtomicLong count = new AtomicLong();
            OpenLoop.Request put = Requests.put(number -> {
                count.incrementAndGet();
                ByteString now =
                        ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, System.nanoTime()));
                return PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(now.concat(REST_OF_VALUE))
                        .build();
            });
            try (Watchers watchers = new Watchers(key);
                    OpenLoop puts = new OpenLoop(voters, CONNECTIONS, put)) {
                watchers.create(servers, CONNECTIONS, WATCHERS, true);
                return measure(() -> {
                    puts.run(PUTS_PER_SECOND, seconds).withoutFailure();
                    watchers.awaitAll(count.get());
                });
            }
        }

        private Cpu measure(Work work) throws IOException {
            double ofVoters = voters.cpuSeconds();
            double ofReplica = replica.usage().cpuSeconds();
            work.run();
            return new Cpu(
                    100 * (voters.cpuSeconds() - ofVoters) / seconds,
                    100 * (replica.usage().cpuSeconds() - ofReplica) / seconds);
        }
    }
}
