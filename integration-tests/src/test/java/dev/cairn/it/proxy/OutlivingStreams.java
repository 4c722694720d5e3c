package dev.cairn.it.proxy;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.proto.etcdserverpb.WatchCancelRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchProgressRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.v3electionpb.CampaignRequest;
import dev.cairn.proto.v3electionpb.ElectionGrpc;
import dev.cairn.proto.v3electionpb.LeaderRequest;
import dev.cairn.proto.v3lockpb.LockGrpc;
import dev.cairn.proto.v3lockpb.LockRequest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Opens each kind of long call as a user. Each method returns when its call is established. The result continues the
 * call, after the user has lost something, and tells what the client sees. Confined to one thread.
 */
final class OutlivingStreams {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Pattern JSON_FIELDS = Pattern.compile("\"(value|code|message|cancel_reason)\":[^,}]*");

    private final ServerProcess server;
    private final Accounts accounts;
    private final String token;
    private final StubClient user;
    private final String prefix;

    /** @param prefix of keys that nothing else uses */
    OutlivingStreams(ServerProcess server, Accounts accounts, StubClient route, String token, String prefix) {
        this.server = server;
        this.accounts = accounts;
        this.token = token;
        this.user = route.withToken(token);
        this.prefix = prefix;
    }

    /** Expects an event, asks for progress unless a gRPC proxy would ignore that, cancels, and watches again. */
    Callable<List<String>> watch(boolean progress) {
        String key = prefix + "watched";
        WatchRequest create = watchOf(key);
        WatchRequest ask = WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build();
        WatchRequest cancel = WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.getDefaultInstance())
                .build();
        var call = new CallTranscript<>(user, WatchGrpc.getWatchMethod(), create, OutlivingStreams::describe);
        assertThat(call.next()).contains("created").doesNotContain("canceled");
        return () -> {
            put(key, "later");
            String first = call.next();
            if (CallTranscript.isEnd(first) || first.contains("canceled")) {
                return List.of(first);
            }
            return List.of(first, progress ? call.ask(ask) : "", call.ask(cancel), call.ask(create));
        };
    }

    private static String describe(WatchResponse response) {
        return response.getEventsCount() + " events "
                + CallTranscript.text(
                        response.toBuilder().clearHeader().clearEvents().build());
    }

    Callable<List<String>> keepAlive(boolean withKey) {
        long lease = grant();
        if (withKey) {
            accounts.root().put(prefix + "leased", "", lease);
        }
        var renewal = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        var call = new CallTranscript<>(
                user, LeaseGrpc.getLeaseKeepAliveMethod(), renewal, renewed -> "TTL " + renewed.getTTL());
        assertThat(call.next()).isEqualTo("TTL 600");
        return () -> List.of(call.ask(renewal));
    }

    /** The leader proclaims a value, and then makes way for another one. */
    Callable<List<String>> observe() {
        String name = prefix + "observed";
        put(name + "/1", "first");
        put(name + "/2", "successor");
        var request = LeaderRequest.newBuilder().setName(bytes(name)).build();
        var call = new CallTranscript<>(
                user,
                ElectionGrpc.getObserveMethod(),
                request,
                leader -> leader.getKv().getValue().toStringUtf8());
        assertThat(call.next()).isEqualTo("first");
        put(name + "/1", "watched");
        assertThat(call.next()).isEqualTo("watched");
        return () -> {
            put(name + "/1", "later");
            String proclaimed = call.next();
            delete(name + "/1");
            return CallTranscript.isEnd(proclaimed) ? List.of(proclaimed) : List.of(proclaimed, call.next());
        };
    }

    Callable<List<String>> lock() throws Exception {
        String name = prefix + "lock";
        var request =
                LockRequest.newBuilder().setName(bytes(name)).setLease(grant()).build();
        return behindHolder(
                name, () -> new CallTranscript<>(user, LockGrpc.getLockMethod(), request, won -> "won")::next);
    }

    Callable<List<String>> campaign() throws Exception {
        String name = prefix + "campaign";
        var request = CampaignRequest.newBuilder()
                .setName(bytes(name))
                .setLease(grant())
                .build();
        return behindHolder(
                name, () -> new CallTranscript<>(user, ElectionGrpc.getCampaignMethod(), request, won -> "won")::next);
    }

    /** @param contend starts the call, and returns the wait for its outcome */
    private Callable<List<String>> behindHolder(String name, Callable<Callable<String>> contend) throws Exception {
        put(name + "/holder", "");
        double before = watchers();
        Callable<String> outcome = contend.call();
        await().pollInterval(Duration.ofMillis(5)).until(() -> watchers() > before);
        return () -> {
            delete(name + "/holder");
            return List.of(
                    outcome.call(), accounts.root().get(prefixOf(name + "/")).getCount() + " keys");
        };
    }

    /** The number of watchers on the server. */
    private double watchers() {
        String name = "etcd_debugging_mvcc_watcher_total ";
        return server.page("/metrics")
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .sum();
    }

    /** Reads the keys below the name, which must be more than the connections buffer. */
    Callable<List<String>> rangeStream(String name) {
        return paused(new CallTranscript<>(
                user, KVGrpc.getRangeStreamMethod(), prefixOf(name + "/").build(), chunk -> "chunk"));
    }

    Callable<List<String>> snapshot() {
        return paused(new CallTranscript<>(
                user, MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance(), chunk -> "chunk"));
    }

    private static Callable<List<String>> paused(CallTranscript<?, ?> call) {
        assertThat(call.next()).isEqualTo("chunk");
        return () -> List.of(call.end());
    }

    Callable<List<String>> jsonWatch() throws IOException, InterruptedException {
        String key = prefix + "json-watched";
        Iterator<String> lines = lines(post("watch", "{\"create_request\":{\"key\":\"" + base64(key) + "\"}}"));
        assertThat(lines.next()).contains("created").doesNotContain("canceled");
        return () -> {
            put(key, "later");
            return List.of(fields(lines.next()));
        };
    }

    Callable<List<String>> jsonObserve() throws IOException, InterruptedException {
        String name = prefix + "json-observed";
        put(name + "/1", "first");
        put(name + "/2", "successor");
        Iterator<String> lines = lines(post("election/observe", "{\"name\":\"" + base64(name) + "\"}"));
        assertThat(lines.next()).contains(base64("first"));
        put(name + "/1", "watched");
        assertThat(lines.next()).contains(base64("watched"));
        return () -> {
            delete(name + "/1");
            return List.of(lines.hasNext() ? fields(lines.next()) : "end");
        };
    }

    Callable<List<String>> jsonLock() throws Exception {
        String name = prefix + "json-lock";
        HttpRequest request = post("lock/lock", "{\"name\":\"" + base64(name) + "\",\"lease\":\"" + grant() + "\"}");
        return behindHolder(
                name,
                () -> HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                        .thenApply(response -> response.statusCode() + " " + fields(response.body()))::get);
    }

    private HttpRequest post(String path, String body) {
        return HttpRequest.newBuilder(URI.create(server.clientUrl() + "/v3/" + path))
                .header("Authorization", token)
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
    }

    private static Iterator<String> lines(HttpRequest request) throws IOException, InterruptedException {
        return HTTP.send(request, HttpResponse.BodyHandlers.ofLines()).body().iterator();
    }

    private static String fields(String json) {
        return JSON_FIELDS
                .matcher(json)
                .results()
                .map(MatchResult::group)
                .toList()
                .toString();
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(bytes(text).toByteArray());
    }

    private long grant() {
        return accounts.root().grant(600);
    }

    private void put(String key, String value) {
        accounts.root().put(key, value);
    }

    private void delete(String key) {
        accounts.root().delete(key);
    }
}
