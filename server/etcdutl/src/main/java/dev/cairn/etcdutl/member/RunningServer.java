package dev.cairn.etcdutl.member;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cairn.cluster.peer.PeerQueries;
import dev.cairn.config.CommandLine;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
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
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A server of Cairn or etcd on this machine, whose flags and variables are read from {@code /proc}. With its peer
 * certificate, a package's script can ask the cluster without any settings of its own. Immutable.
 */
public record RunningServer(ServerConfig config) {
    private static final String MAIN_CLASS = "dev.cairn.server.Main";
    private static final Duration LIMIT = Duration.ofSeconds(7);

    public static RunningServer of(long pid) throws IOException {
        Path process = Path.of("/proc", Long.toString(pid));
        List<String> words = entries(process.resolve("cmdline"));
        List<String> flags = words.subList(Math.max(0, words.indexOf(MAIN_CLASS)) + 1, words.size());
        Map<String, String> variables = entries(process.resolve("environ")).stream()
                .map(entry -> entry.split("=", 2))
                .filter(pair -> pair.length == 2)
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1], (first, _) -> first));
        return switch (CommandLine.read(flags, variables)) {
            case Outcome.Start start -> new RunningServer(start.config());
            case Outcome.Exit exit -> throw new IOException("process " + pid + " is no server: " + exit.reason());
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
            reads.forEach(CompletableFuture::join);
            return StopVerdict.of(selector, members, serving);
        }
    }
}
