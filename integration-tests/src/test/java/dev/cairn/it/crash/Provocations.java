package dev.cairn.it.crash;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static dev.cairn.testing.history.Messages.bytes;

import com.google.protobuf.ByteString;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.kit.WriteLedger;
import dev.cairn.it.kit.WriteLedger.Effect;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.DefragmentRequest;
import dev.cairn.proto.etcdserverpb.HashKVResponse;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.leasepb.LeaseInternalRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;

/**
 * Requests of clients and members that make a server reach fail points that writes alone do not reach. Calls may fail
 * because the server crashes; this is not an error. Confined to the test's thread.
 */
final class Provocations implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final ServerProcess server;
    private final StubClient client;

    Provocations(ServerProcess server) {
        this.server = server;
        this.client = StubClient.of(server).withLargeResponses().withDeadline(LIMIT);
    }

    /**
     * Makes the server reach the fail point, unless it ends earlier.
     *
     * @param compactTo a revision that may be compacted
     */
    void lead(FailPoint to, long lease, long compactTo) {
        try {
            switch (to) {
                case COMPACT_BEFORE_COMMIT_SCHEDULED_COMPACT,
                        COMPACT_AFTER_COMMIT_SCHEDULED_COMPACT,
                        COMPACT_AFTER_ACQUIRED_BATCH_TX_LOCK,
                        COMPACT_BEFORE_COMMIT_BATCH,
                        COMPACT_AFTER_COMMIT_BATCH,
                        COMPACT_BEFORE_SET_FINISHED_COMPACT,
                        COMPACT_AFTER_SET_FINISHED_COMPACT -> client.compact(compactTo);
                case DEFRAG_BEFORE_COPY, DEFRAG_BEFORE_RENAME, DEFRAG_OPEN_FILE_ERROR, DEFRAGDB_FAIL -> defragment();
                case BEFORE_RANGE_STREAM_CHUNK ->
                    client.kv().rangeStream(prefixOf("").build()).forEachRemaining(chunk -> {});
                case BEFORE_SEND_WATCH_RESPONSE -> watch();
                case BEFORE_CHECKPOINT_IN_LEASE_RENEW -> client.keepAlive(lease);
                case BEFORE_LOOKUP_WHEN_LEASE_TIME_TO_LIVE -> keysOf(lease);
                case BEFORE_SERVE_HTTP_LEASE_RENEW ->
                    ask(
                            "/leases",
                            LeaseKeepAliveRequest.newBuilder()
                                    .setID(lease)
                                    .build()
                                    .toByteArray());
                case BEFORE_LOOKUP_WHEN_FORWARD_LEASE_TIME_TO_LIVE ->
                    ask(
                            "/leases/internal",
                            LeaseInternalRequest.newBuilder()
                                    .setLeaseTimeToLiveRequest(
                                            LeaseTimeToLiveRequest.newBuilder().setID(lease))
                                    .build()
                                    .toByteArray());
                case BEFORE_APPLY_ONE_CONF_CHANGE ->
                    client.cluster()
                            .memberAdd(MemberAddRequest.newBuilder()
                                    .setIsLearner(true)
                                    .addPeerURLs("http://127.0.0.1:1")
                                    .build());
                // Any call reaches the remaining fail points, and the writers are making calls.
                default -> client.get("\0");
            }
        } catch (StatusRuntimeException e) {
            // Expected: the server crashes at the fail point.
        }
    }

    void defragment() {
        client.maintenance().defragment(DefragmentRequest.getDefaultInstance());
    }

    /** Waits until an event arrives. */
    private void watch() {
        var all = WatchCreateRequest.newBuilder().setKey(bytes("\0")).setRangeEnd(bytes("\0"));
        var watch = client.watch(watchOf(all));
        while (watch.next().getEventsCount() == 0) {
            // The first response only confirms the creation.
        }
    }

    /** Sends a request like another member. */
    private void ask(String path, byte[] body) {
        try {
            HttpClient.newHttpClient()
                    .send(
                            HttpRequest.newBuilder(URI.create(server.peerUrl() + path))
                                    .timeout(LIMIT)
                                    .POST(HttpRequest.BodyPublishers.ofByteArray(body))
                                    .build(),
                            HttpResponse.BodyHandlers.ofByteArray());
        } catch (IOException e) {
            // Expected, like a failed call.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("Interrupted while asking as another member", e);
        }
    }

    /** Creates a lease that outlives the test, with one key. */
    long grant(WriteLedger ledger, String key) {
        long lease = client.grant(3600);
        WriteLedger.Write write = ledger.send(List.of(Effect.put(key, "leased")));
        ledger.acknowledge(write, client.put(key, "leased", lease));
        return lease;
    }

    List<Long> leases() {
        return client.leaseIds();
    }

    List<String> keysOf(long lease) {
        return client.timeToLive(lease).getKeysList().stream()
                .map(ByteString::toStringUtf8)
                .toList();
    }

    HashKVResponse hash(long revision) {
        return client.hashKv(revision);
    }

    /** Removes the learners that were added to cause a membership change; returns their number. */
    int removeLearners() {
        List<Member> learners =
                client.members().stream().filter(Member::getIsLearner).toList();
        learners.forEach(learner -> client.cluster()
                .memberRemove(
                        MemberRemoveRequest.newBuilder().setID(learner.getID()).build()));
        return learners.size();
    }

    @Override
    public void close() {
        client.close();
    }
}
