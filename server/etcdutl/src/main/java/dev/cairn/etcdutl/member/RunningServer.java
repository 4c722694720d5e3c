package dev.cairn.etcdutl.member;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cairn.cluster.peer.PeerQueries;
import dev.cairn.config.CommandLine;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.gotext.GoErrors;
import dev.cairn.proto.etcdserverpb.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A server of Cairn or etcd on this machine, whose flags and variables are read from {@code /proc}. With its peer
 * certificate, a package's script can ask the cluster without any settings of its own. Immutable.
 */
public record RunningServer(ServerConfig config) {
    /** The other settings may be those of a JVM, or of a release of etcd that had more flags. */
    private static final Pattern NEEDED = Pattern.compile(
            "(--?|ETCD_)(name|config.file|peer.[\\w-]+|listen.peer.urls|initial.(advertise.peer.urls|cluster))(=.*)?",
            Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    private static final Duration LIMIT = Duration.ofSeconds(7);

    public static RunningServer of(long pid) throws IOException {
        Path process = Path.of("/proc", Long.toString(pid));
        List<String> words = entries(process.resolve("cmdline"));
        List<String> flags = new ArrayList<>();
        boolean isNeeded = false;
        for (String word : words) {
            // A word without a dash is the value of the flag before it.
            isNeeded = word.startsWith("-") ? NEEDED.matcher(word).matches() : isNeeded;
            if (isNeeded) {
                flags.add(word);
            }
        }
        Map<String, String> variables = entries(process.resolve("environ")).stream()
                .filter(NEEDED.asMatchPredicate())
                .map(entry -> entry.split("=", 2))
                .filter(pair -> pair.length == 2)
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1], (first, _) -> first));
        return switch (CommandLine.read(flags, variables)) {
            case Outcome.Start start -> new RunningServer(start.config());
            case Outcome.Exit exit ->
                throw new IOException("cannot read the settings of process " + pid + ", whose working directory is "
                        + process.resolve("cwd") + ": " + exit.reason());
        };
    }

    private static List<String> entries(Path file) throws IOException {
        return Pattern.compile("\0")
                .splitAsStream(new String(Files.readAllBytes(file), UTF_8))
                .toList();
    }

    /** Asks the members at their peer URLs. */
    public StopVerdict okToStop(MemberSelector selector) throws IOException, InterruptedException {
        List<String> urls = Stream.of(
                        EtcdUrl.texts(config.initialAdvertisePeerUrls()),
                        EtcdUrl.texts(config.listenPeerUrls()),
                        config.initialPeerUrlsOfOthers())
                .flatMap(Collection::stream)
                .distinct()
                .toList();
        try (PeerQuestions peers = new PeerQuestions(config)) {
            PeerQueries.RemoteCluster cluster = peers.queries().cluster(urls, LIMIT, /* quietly= */ true);
            Set<Long> serving = ConcurrentHashMap.newKeySet();
            List<CompletableFuture<Void>> reads = new ArrayList<>();
            List<Member> members = new ArrayList<>();
            for (var member : cluster.members()) {
                for (String url : member.peerUrls()) {
                    reads.add(peers.queries()
                            .serves(url, cluster.clusterId(), LIMIT)
                            .thenAccept(serves -> {
                                if (serves) {
                                    serving.add(member.id());
                                }
                            }));
                }
                members.add(Member.newBuilder()
                        .setID(member.id())
                        .setName(member.name())
                        .setIsLearner(member.learner())
                        .addAllPeerURLs(member.peerUrls())
                        .build());
            }
            try {
                CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new))
                        .get();
            } catch (ExecutionException e) {
                throw new IOException(GoErrors.text(e), e);
            }
            return StopVerdict.of(selector, members, serving);
        }
    }
}
