package dev.cairn.cluster.peer;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.peers.PeerClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Queries other members: the members of their cluster, and their versions. Thread-safe. */
public final class PeerQueries {
    private static final Logger LOG = LoggerFactory.getLogger(PeerQueries.class);
    private static final String MEMBERS = "/members";

    /** Members of Cairn and of etcd respond on this path only after a linearizable read. */
    static final String BARRIER = "/downgrade/enabled";

    private static final String CLUSTER_ID = "x-etcd-cluster-id";

    /** Enough for the first request of a JVM. Members that are taken over together wait this long for each other. */
    private static final Duration RELEASE_LIMIT = Duration.ofSeconds(4);

    /** A cluster as one of its members reports it. */
    public record RemoteCluster(long clusterId, List<Member> members) {
        public RemoteCluster {
            members = List.copyOf(members);
        }
    }

    /**
     * The versions that a member reports.
     *
     * @param cluster {@code not_decided} if there is none yet
     */
    public record Versions(String server, String cluster) {}

    private final PeerClient client;

    public PeerQueries(PeerClient client) {
        this.client = client;
    }

    /**
     * Returns the cluster to which these peer URLs belong, from the first URL in the list that responds. Blocks.
     *
     * @param limit the timeout for one URL
     * @param quietly whether a failure is normal and not logged
     * @throws IOException when there is no usable response; the message is etcd's
     */
    public RemoteCluster cluster(List<String> urls, Duration limit, boolean quietly)
            throws IOException, InterruptedException {
        // In parallel: initial members that start together do not respond before they know their identity, so
        // sequential requests would make them wait for each other.
        List<CompletableFuture<PeerClient.Reply>> asked =
                urls.stream().map(url -> client.get(url, MEMBERS, limit)).toList();
        for (int i = 0; i < urls.size(); i++) {
            String address = urls.get(i) + MEMBERS;
            try {
                RemoteCluster cluster = cluster(wait(asked.get(i), limit));
                if (cluster.members().isEmpty()) {
                    throw new IOException("failed to get raft cluster member(s) from the given URLs");
                }
                return cluster;
            } catch (PeerFailure | JsonParseException | IllegalStateException | NumberFormatException e) {
                if (!quietly) {
                    LOG.atWarn()
                            .setMessage("failed to get cluster response")
                            .addKeyValue("address", address)
                            .addKeyValue("error", String.valueOf(e.getMessage()))
                            .log();
                }
            }
        }
        throw new IOException("could not retrieve cluster information from the given URLs");
    }

    /** The versions of a member; null when none of its URLs responds. Blocks. */
    public @Nullable Versions versions(Member member, Duration limit) throws InterruptedException {
        for (String url : member.peerUrls()) {
            try {
                return versions(wait(client.get(url, "/version", limit), limit));
            } catch (PeerFailure | JsonParseException | IllegalStateException e) {
                unreachable(url + "/version", member, String.valueOf(e.getMessage()));
            }
        }
        return null;
    }

    /** Like {@link #versions}, but does not block. Completes with null when none of the URLs responds. */
    public CompletableFuture<@Nullable Versions> versionsLater(Member member, Duration limit) {
        return versionsLater(member, 0, limit);
    }

    /** The release that a member runs; empty when none of its URLs responds. Does not block. */
    public CompletableFuture<Optional<String>> releaseOf(Member member) {
        return versionsLater(member, RELEASE_LIMIT)
                .thenApply(versions -> Optional.ofNullable(versions).map(Versions::server));
    }

    private CompletableFuture<@Nullable Versions> versionsLater(Member member, int at, Duration limit) {
        if (at == member.peerUrls().size()) {
            return CompletableFuture.completedFuture(null);
        }
        String url = member.peerUrls().get(at);
        String address = url + "/version";
        CompletableFuture<@Nullable Versions> answered = client.get(url, "/version", limit)
                .handle((reply, failure) -> {
                    try {
                        if (reply != null) {
                            return versions(reply);
                        }
                        unreachable(address, member, String.valueOf(failure.getMessage()));
                    } catch (JsonParseException | IllegalStateException e) {
                        unreachable(address, member, String.valueOf(e.getMessage()));
                    }
                    return null;
                });
        return answered.thenCompose(versions ->
                versions != null ? CompletableFuture.completedFuture(versions) : versionsLater(member, at + 1, limit));
    }

    /** Whether a member of the cluster completes a linearizable read at the URL. Fails for etcd 3.4. Does not block. */
    public CompletableFuture<Boolean> serves(String url, long clusterId, Duration limit) {
        return client.get(url, BARRIER, limit).handle((reply, _) -> {
            if (reply != null && reply.status() == 404) {
                throw new CompletionException(new IOException(url + " cannot be asked there; use --endpoints"));
            }
            return reply != null
                    && reply.status() == 200
                    && MemberIdentity.hex(clusterId).equals(reply.header(CLUSTER_ID));
        });
    }

    /** Whether any of the members reports that the cluster is being downgraded. Blocks. */
    public boolean downgradeEnabled(List<Member> members, Duration limit) throws InterruptedException {
        for (Member member : members) {
            for (String url : member.peerUrls()) {
                try {
                    PeerClient.Reply reply = wait(client.get(url, BARRIER, limit), limit);
                    if (reply.status() == 200) {
                        return new String(reply.body(), StandardCharsets.UTF_8)
                                .strip()
                                .equals("true");
                    }
                } catch (PeerFailure e) {
                    unreachable(url + BARRIER, member, String.valueOf(e.getMessage()));
                }
            }
        }
        return false;
    }

    private static void unreachable(String address, Member member, String error) {
        LOG.atWarn()
                .setMessage("failed to reach the peer URL")
                .addKeyValue("address", address)
                .addKeyValue("remote-member-id", MemberIdentity.hex(member.id()))
                .addKeyValue("error", error)
                .log();
    }

    private static Versions versions(PeerClient.Reply reply) {
        JsonObject json = JsonParser.parseString(new String(reply.body(), StandardCharsets.UTF_8))
                .getAsJsonObject();
        return new Versions(text(json, "etcdserver"), text(json, "etcdcluster"));
    }

    private static String text(JsonObject json, String name) {
        JsonElement value = json.get(name);
        if (value == null) {
            throw new JsonParseException("missing field " + name);
        }
        return value.getAsString();
    }

    /** Parses a response to {@code /members}. */
    static RemoteCluster cluster(PeerClient.Reply reply) {
        List<Member> members = members(new String(reply.body(), StandardCharsets.UTF_8));
        return new RemoteCluster(Long.parseUnsignedLong(String.valueOf(reply.header(CLUSTER_ID)), 16), members);
    }

    /** Parses the members in a response to {@code /members}. */
    static List<Member> members(String json) {
        List<Member> members = new ArrayList<>();
        for (JsonElement element : JsonParser.parseString(json).getAsJsonArray()) {
            try {
                members.add(MemberFormat.decode(ByteString.copyFromUtf8(element.toString())));
            } catch (IOException e) {
                throw new JsonParseException(e);
            }
        }
        return members;
    }

    /** A member did not respond. */
    private static final class PeerFailure extends Exception {
        PeerFailure(String message) {
            super(message);
        }
    }

    private static PeerClient.Reply wait(CompletableFuture<PeerClient.Reply> question, Duration limit)
            throws PeerFailure, InterruptedException {
        try {
            // The client has its own timeout. This one is only a safeguard.
            return question.get(2 * limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new PeerFailure(GoErrors.text(e));
        } catch (TimeoutException e) {
            throw new PeerFailure("no response within " + limit);
        }
    }
}
