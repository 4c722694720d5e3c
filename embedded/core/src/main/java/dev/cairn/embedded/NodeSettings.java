package dev.cairn.embedded;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.InitialCluster;
import dev.cairn.config.ServerConfig;
import dev.cairn.dns.SystemNames;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.member.stop.StartException;
import dev.cairn.storage.directory.RaisedSnapshot;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The configuration that follows from the builder of an {@link EtcdNode}. Stateless. */
final class NodeSettings {
    /** A member without a client URL counts as one that has never started, and could bootstrap its cluster again. */
    private static final String NO_CLIENT_PORT = "http://no-client-port.invalid:2379";

    /** Stands in for a port that is never opened, so that its TLS options pass the validation. */
    private static final String UNUSED_ADDRESS = "127.0.0.1:0";

    private NodeSettings() {}

    static ServerConfig config(Map<String, String> given, Path dataDirectory, long heapBytes) {
        MemberOptions.checkAllowed(given);
        Map<String, String> flags = new LinkedHashMap<>(given);
        flags.put("data-dir", dataDirectory.toString());
        if (!flags.containsKey("auto-compaction-mode") && !flags.containsKey("auto-compaction-retention")) {
            // Otherwise the history of locks alone would fill the store.
            flags.put("auto-compaction-retention", "1h");
            flags.putIfAbsent("auto-compaction-early", "true");
        }
        boolean hasPeers = !Collections.disjoint(flags.keySet(), MemberOptions.CLUSTERING);
        if (!hasPeers) {
            flags.put("initial-advertise-peer-urls", MemberOptions.nominalPeerUrl(flags, 0));
            flags.put("listen-peer-urls", MemberOptions.scheme(flags, "peer-") + UNUSED_ADDRESS);
        } else if (flags.containsKey("initial-cluster")) {
            flags.computeIfAbsent("initial-advertise-peer-urls", name -> ownPeerUrls(given));
        }
        if (hasPeers && flags.containsKey("initial-advertise-peer-urls")) {
            flags.putIfAbsent("listen-peer-urls", listenUrls(flags.get("initial-advertise-peer-urls")));
        }
        boolean hasClients = flags.containsKey("advertise-client-urls") || flags.containsKey("listen-client-urls");
        flags.putIfAbsent("advertise-client-urls", flags.getOrDefault("listen-client-urls", NO_CLIENT_PORT));
        flags.putIfAbsent(
                "listen-client-urls",
                hasClients
                        ? listenUrls(flags.get("advertise-client-urls"))
                        : MemberOptions.scheme(flags, "") + UNUSED_ADDRESS);
        ServerConfig config = MemberOptions.parse(flags, heapBytes);
        config = hasClients ? config : config.withoutClientPort();
        return hasPeers ? config : config.withoutPeerPort();
    }

    private static String ownPeerUrls(Map<String, String> flags) {
        try {
            Map<String, List<EtcdUrl>> members = InitialCluster.parse(flags.getOrDefault("initial-cluster", ""));
            List<EtcdUrl> own = members.get(flags.get("name"));
            if (own == null) {
                throw new EmbeddedEtcdException(
                        "the name " + flags.get("name") + " is not among those of the cluster: " + members.keySet());
            }
            return String.join(",", EtcdUrl.texts(own));
        } catch (ConfigException e) {
            throw new EmbeddedEtcdException("invalid cluster: " + e.getMessage(), e);
        }
    }

    /** A host name may resolve to an address that this machine does not have, so it listens on all addresses then. */
    private static String listenUrls(String advertised) {
        return Stream.of(advertised.split(",", -1))
                .map(url -> url.replaceFirst(
                        "^(?<scheme>https?://)(?![0-9.]+:|\\[|localhost:)[^:/]+:", "${scheme}0.0.0.0:"))
                .distinct()
                .collect(Collectors.joining(","));
    }

    /** Creates the data directory of a member of a new cluster. */
    static void restore(ServerConfig config, Path snapshot, Optional<Instant> date) throws InterruptedException {
        Optional<Path> walDirectory = Optional.of(config.walDir()).filter(path -> !path.startsWith(config.memberDir()));
        // The token determines the member IDs, on which all members must agree.
        String token = config.initialClusterToken() + (date.isPresent() ? "/" + date.get() : "");
        try (DatabaseFile content = DatabaseFile.open(snapshot, false, WorkProgress.UNSEEN)) {
            RestoredCluster cluster = RestoredCluster.of(
                    config.name(),
                    config.initialCluster(),
                    token,
                    String.join(",", EtcdUrl.texts(config.initialAdvertisePeerUrls())),
                    new SystemNames());
            RaisedSnapshot raised = date.isPresent() || cluster.members().size() == 1
                    ? new RaisedSnapshot(
                            _ -> content, newest -> RevisionBump.ofUndated(newest, date.orElseGet(Instant::now)))
                    : RaisedSnapshot.provisional(_ -> content);
            RestoredDirectory directory = RestoredDirectory.at(config.dataDir(), walDirectory);
            if (date.isPresent()) {
                // A date raises different snapshots to one revision, which would hide the mistake.
                directory.bindClusterIdToData();
            }
            directory.write(raised, cluster, 0, WorkProgress.UNSEEN);
        } catch (IOException | ConfigException | StartException e) {
            throw new EmbeddedEtcdException("cannot restore " + snapshot + ": " + GoErrors.text(e), e);
        }
    }
}
