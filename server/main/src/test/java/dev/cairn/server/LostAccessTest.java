package dev.cairn.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.token.JwtAlgorithm;
import dev.cairn.auth.token.JwtTokens;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.AuthDisableRequest;
import dev.cairn.proto.etcdserverpb.AuthEnableRequest;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthRoleAddRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthStatusRequest;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthUserListRequest;
import dev.cairn.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.v3electionpb.ElectionGrpc;
import dev.cairn.proto.v3electionpb.LeaderRequest;
import dev.cairn.proto.v3electionpb.LeaderResponse;
import dev.cairn.proto.v3lockpb.LockGrpc;
import dev.cairn.proto.v3lockpb.LockRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Iterator;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: whatever lasts ends when its user loses the access, and goes on otherwise. Method: alice and bob may read and
 * write the keys that begin with "a" or "b". They open calls on a member with a real port, and root takes things away.
 */
@Timeout(120)
@SuppressWarnings("NullAway.Init") // Each test starts the member.
class LostAccessTest {
    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final String PASSWORD = "example";
    private static final String DENIED = EtcdError.PERMISSION_DENIED.message();
    private static final String INVALID = EtcdError.INVALID_AUTH_TOKEN.message();

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    private Path directory;

    private RunningMember member;
    private boolean enabled;

    /** A call whose responses and status are read one at a time. */
    private static final class Call<Q, R> extends ClientCall.Listener<R> {
        private final ClientCall<Q, R> call;
        private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

        Call(Channel channel, MethodDescriptor<Q, R> method, Q first) {
            call = channel.newCall(method, CallOptions.DEFAULT);
            call.start(this, new Metadata());
            call.sendMessage(first);
            if (method.getType().clientSendsOneMessage()) {
                call.halfClose();
            }
        }

        @Override
        public void onMessage(R response) {
            received.add(response);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            received.add(status);
        }

        private Object take() throws InterruptedException {
            call.request(1);
            Object next = received.poll(LIMIT.toSeconds(), TimeUnit.SECONDS);
            if (next == null) {
                throw new AssertionError("the call has neither responded nor ended");
            }
            return next;
        }

        @SuppressWarnings("unchecked") // All that is received besides the status is a response.
        R next() throws InterruptedException {
            Object next = take();
            assertThat(next).isNotInstanceOf(Status.class);
            return (R) next;
        }

        R ask(Q request) throws InterruptedException {
            call.sendMessage(request);
            return next();
        }

        /** The call must end without another response. */
        Status end() throws InterruptedException {
            Object next = take();
            assertThat(next).isInstanceOf(Status.class);
            return (Status) next;
        }

        Status endAfterResponses() throws InterruptedException {
            Object next = take();
            while (!(next instanceof Status)) {
                next = take();
            }
            return (Status) next;
        }
    }

    private void launch(String tokens, int ttlSeconds) throws Exception {
        Path key = Files.writeString(directory.resolve("key"), "k".repeat(32));
        member = new RunningMember(
                directory.resolve("data"),
                "--bcrypt-cost=4",
                tokens.equals("jwt")
                        ? "--auth-token=jwt,sign-method=HS256,priv-key=" + key + ",ttl=" + ttlSeconds + "s"
                        : "--auth-token-ttl=" + ttlSeconds);
    }

    private void startOpen(String tokens, int ttlSeconds) throws Exception {
        launch(tokens, ttlSeconds);
        addUser("root", "root");
        for (String name : new String[] {"alice", "bob"}) {
            auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
            grant(name, Permission.Type.READWRITE, "a", "b");
            grant(name, Permission.Type.READWRITE, "b", "c");
            addUser(name, name);
        }
    }

    private void start(String tokens) throws Exception {
        startOpen(tokens, 600);
        enable();
    }

    private void enable() {
        auth().authEnable(AuthEnableRequest.getDefaultInstance());
        enabled = true;
    }

    @AfterEach
    void stop() {
        member.close();
    }

    private Channel as(String user) {
        return member.as(user, PASSWORD);
    }

    private Channel root() {
        return enabled ? as("root") : member.anonymous();
    }

    private AuthGrpc.AuthBlockingStub auth() {
        return AuthGrpc.newBlockingStub(root());
    }

    private void addUser(String name, String role) {
        auth().userAdd(AuthUserAddRequest.newBuilder()
                .setName(name)
                .setPassword(PASSWORD)
                .build());
        auth().userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser(name)
                .setRole(role)
                .build());
    }

    private void grant(String role, Permission.Type type, String key, String end) {
        auth().roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                .setName(role)
                .setPerm(Permission.newBuilder()
                        .setPermType(type)
                        .setKey(bytes(key))
                        .setRangeEnd(bytes(end)))
                .build());
    }

    private void revokeRole(String user, String role) {
        auth().userRevokeRole(AuthUserRevokeRoleRequest.newBuilder()
                .setName(user)
                .setRole(role)
                .build());
    }

    private void deleteUser(String name) {
        auth().userDelete(AuthUserDeleteRequest.newBuilder().setName(name).build());
    }

    private static AuthUserChangePasswordRequest passwordChange(String user, String password) {
        return AuthUserChangePasswordRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
    }

    private void put(String key, String value) {
        KVGrpc.newBlockingStub(root())
                .put(PutRequest.newBuilder()
                        .setKey(bytes(key))
                        .setValue(bytes(value))
                        .build());
    }

    private void delete(String key) {
        KVGrpc.newBlockingStub(root())
                .deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key)).build());
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static WatchRequest create(String key) {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes(key)))
                .build();
    }

    private static Call<WatchRequest, WatchResponse> watch(Channel channel, String key) throws InterruptedException {
        var call = new Call<>(channel, WatchGrpc.getWatchMethod(), create(key));
        assertThat(call.next().getCanceled()).isFalse();
        return call;
    }

    private static Call<LeaderRequest, LeaderResponse> observe(Channel channel, String name)
            throws InterruptedException {
        var request = LeaderRequest.newBuilder().setName(bytes(name)).build();
        var call = new Call<>(channel, ElectionGrpc.getObserveMethod(), request);
        call.next();
        return call;
    }

    /** Returns when the call waits for the holder. */
    private Call<?, ?> lock(Channel channel, String name) {
        long before = watchers();
        var call = new Call<>(
                channel,
                LockGrpc.getLockMethod(),
                LockRequest.newBuilder().setName(bytes(name)).build());
        awaitWatchers(before + 1);
        return call;
    }

    private long watchers() {
        String name = "etcd_debugging_mvcc_watcher_total ";
        return member.metrics()
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(name.length())))
                .sum();
    }

    private void awaitWatchers(long count) {
        await().atMost(LIMIT).pollInterval(Duration.ofMillis(5)).until(() -> watchers() == count);
    }

    private LeaseKeepAliveRequest renewalOfNewLease() {
        long lease = LeaseGrpc.newBlockingStub(root())
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                .getID();
        return LeaseKeepAliveRequest.newBuilder().setID(lease).build();
    }

    private static void assertNeedsLogin(Call<?, ?> call) throws InterruptedException {
        Status end = call.end();
        assertThat(end.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(end.getDescription()).isEqualTo(EtcdError.LOGIN_ENDED_TEXT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "jwt"})
    void shouldCancelOnlyTheWatchersThatHaveLostTheirPermission(String tokens) throws Exception {
        start(tokens);
        var alice = watch(as("alice"), "a");
        alice.ask(create("b"));
        var bob = watch(as("bob"), "a");

        auth().roleRevokePermission(AuthRoleRevokePermissionRequest.newBuilder()
                .setRole("alice")
                .setKey(bytes("a"))
                .setRangeEnd(bytes("b"))
                .build());
        put("a", "secret");
        put("b", "1");
        WatchResponse end = alice.next();
        assertThat(end.getWatchId()).isZero();
        assertThat(end.getCanceled()).isTrue();
        assertThat(end.getCancelReason()).endsWith(DENIED);
        assertThat(alice.next().getEvents(0).getKv().getKey()).isEqualTo(bytes("b"));
        assertThat(bob.next().getEventsCount()).isEqualTo(1);

        revokeRole("alice", "alice");
        assertThat(alice.next().getCancelReason()).endsWith(DENIED);
        auth().roleDelete(AuthRoleDeleteRequest.newBuilder().setRole("bob").build());
        assertThat(bob.next().getCancelReason()).endsWith(DENIED);
        awaitWatchers(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "jwt"})
    void shouldEndWatchStreamsWhoseLoginIsGone(String tokens) throws Exception {
        startOpen(tokens, 600);
        var anonymous = watch(member.anonymous(), "a");
        enable();
        var alice = watch(as("alice"), "a");
        var bob = watch(as("bob"), "a");
        var root = watch(root(), "a");

        auth().userChangePassword(passwordChange("alice", "other"));
        deleteUser("bob");
        addUser("bob", "bob");
        put("a", "secret");

        assertNeedsLogin(anonymous);
        assertNeedsLogin(alice);
        assertNeedsLogin(bob);
        assertThat(root.next().getEventsCount()).isEqualTo(1);
        awaitWatchers(1);
    }

    @Test
    void shouldKeepAWatchWhileAuthenticationIsTurnedOffAndOn() throws Exception {
        start("simple");
        var alice = watch(as("alice"), "a");
        auth().authDisable(AuthDisableRequest.getDefaultInstance());
        enabled = false;
        enable();
        put("a", "1");
        assertThat(alice.next().getEventsCount()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "jwt"})
    void shouldInterruptNoCallWhoseTokenHasMerelyExpired(String tokens) throws Exception {
        startOpen(tokens, 4);
        put("a-election/1", "first");
        put("a-election/2", "second");
        put("a-lock/holder", "");
        LeaseKeepAliveRequest renewal = renewalOfNewLease();
        enable();
        var lock = lock(as("alice"), "a-lock");
        var watch = watch(as("alice"), "a");
        var observation = observe(as("alice"), "a-election");
        Channel last = as("alice");
        var keepAlive = new Call<>(last, LeaseGrpc.getLeaseKeepAliveMethod(), renewal);
        keepAlive.next();
        // Each use prolongs a simple token, so the attempts are further apart than its lifetime.
        await().atMost(LIMIT)
                .pollInterval(Duration.ofSeconds(5))
                .untilAsserted(() -> assertThatThrownBy(() -> KVGrpc.newBlockingStub(last)
                                .range(RangeRequest.newBuilder()
                                        .setKey(bytes("a"))
                                        .build()))
                        .hasMessageContaining(INVALID));

        deleteUser("bob");

        put("a", "1");
        assertThat(watch.next().getEventsCount()).isEqualTo(1);
        assertThat(watch.ask(create("b")).getCancelReason()).as("a new watcher").endsWith(INVALID);
        assertThat(keepAlive.ask(renewal).getTTL()).isEqualTo(600);
        delete("a-election/1");
        assertThat(observation.next().getKv().getValue()).isEqualTo(bytes("second"));
        delete("a-lock/holder");
        lock.next();
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "jwt"})
    void shouldEndLocksObservationsAndRenewals(String tokens) throws Exception {
        start(tokens);
        put("a-election/1", "first");
        put("a-lock/holder", "");
        var aliceLock = lock(as("alice"), "a-lock");
        var bobLock = lock(as("bob"), "a-lock");
        var aliceObservation = observe(as("alice"), "a-election");
        var bobObservation = observe(as("bob"), "a-election");
        awaitWatchers(4);
        LeaseKeepAliveRequest renewal = renewalOfNewLease();
        var keepAlive = new Call<>(as("bob"), LeaseGrpc.getLeaseKeepAliveMethod(), renewal);
        keepAlive.next();

        grant("alice", Permission.Type.READ, "a", "b");
        assertThat(aliceLock.end().getDescription()).isEqualTo(DENIED);
        put("a-election/1", "readable");
        aliceObservation.next();
        bobObservation.next();

        revokeRole("alice", "alice");
        deleteUser("bob");
        put("a-election/1", "secret");
        assertThat(aliceObservation.end().getDescription()).isEqualTo(DENIED);
        assertNeedsLogin(bobObservation);
        assertThat(bobLock.end().getDescription()).isIn(INVALID, EtcdError.LOGIN_ENDED_TEXT);
        keepAlive.call.sendMessage(renewal);
        assertThat(keepAlive.end().getDescription()).isEqualTo(INVALID);
        awaitWatchers(0);
    }

    @Test
    void shouldCutOffSnapshotsAndRangeStreams() throws Exception {
        startOpen("simple", 600);
        // More than the connection buffers, so that the streams cannot finish while they are not read.
        for (int i = 0; i < 400; i++) {
            put("a" + i, "x".repeat(100_000));
        }
        addUser("admin", "root");
        enable();
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(bytes("a"))
                .setRangeEnd(bytes("b"))
                .build();
        var range = new Call<>(as("alice"), KVGrpc.getRangeStreamMethod(), all);
        var lost = new Call<>(as("admin"), MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance());
        var kept = new Call<>(root(), MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance());
        range.next();
        lost.next();
        kept.next();

        revokeRole("alice", "alice");
        auth().userChangePassword(passwordChange("admin", "other"));

        assertThat(range.endAfterResponses().getDescription()).isEqualTo(DENIED);
        assertThat(lost.endAfterResponses().getDescription()).isEqualTo(INVALID);
        assertThat(kept.endAfterResponses().isOk()).isTrue();
    }

    @Test
    void shouldRefuseASignedTokenThatIsOlderThanItsPassword() throws Exception {
        start("jwt");
        String old = member.login("root", PASSWORD);
        deleteUser("bob");
        AuthGrpc.newBlockingStub(member.with(old)).userChangePassword(passwordChange("root", "new"));
        String current = member.login("root", "new");

        for (int run = 0; run < 2; run++) {
            assertThatThrownBy(() -> AuthGrpc.newBlockingStub(member.with(old))
                            .userChangePassword(passwordChange("root", "third")))
                    .hasMessageContaining(INVALID);
            var snapshot = new Call<>(
                    member.with(old), MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance());
            assertThat(snapshot.end().getDescription()).isEqualTo(INVALID);
            assertThat(AuthGrpc.newBlockingStub(member.with(current))
                            .userList(AuthUserListRequest.getDefaultInstance())
                            .getUsersList())
                    .contains("root");
            member.close();
            launch("jwt", 600);
        }
    }

    private long authRevision() {
        return auth().authStatus(AuthStatusRequest.getDefaultInstance()).getAuthRevision();
    }

    private void listUsers(String token) {
        AuthGrpc.newBlockingStub(member.with(token)).userList(AuthUserListRequest.getDefaultInstance());
    }

    /** A new data directory with the users from before the changes stands for a restore. */
    @Test
    void shouldRefuseTheSignedTokensOfAnotherHistoryAlsoWhenItsRevisionIsReached() throws Exception {
        start("jwt");
        deleteUser("bob");
        auth().userChangePassword(passwordChange("root", "lost"));
        String lost = member.login("root", "lost");
        member.close();
        Files.move(directory.resolve("data"), directory.resolve("former"));
        enabled = false;
        start("jwt");

        for (String role : new String[] {"first", "second", "third"}) {
            assertThatThrownBy(() -> listUsers(lost)).hasMessageContaining(INVALID);
            auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(role).build());
        }
        assertThatThrownBy(() -> listUsers(lost)).hasMessageContaining(INVALID);
    }

    /** etcd and programs with the key sign only the user, the revision and the expiry. */
    @Test
    void shouldAcceptTheTokensOfOtherSignersUnlessTheirRevisionIsYetToCome() throws Exception {
        start("jwt");
        JwtTokens signer = JwtTokens.ofSecret(JwtAlgorithm.HS256, Files.readAllBytes(directory.resolve("key")), 600);
        long now = Instant.now().getEpochSecond();
        listUsers(signer.assign(new AuthInfo("root", authRevision()), now));
        String ahead = signer.assign(new AuthInfo("root", authRevision() + 1), now);
        assertThatThrownBy(() -> listUsers(ahead)).hasMessageContaining(INVALID);
    }

    private HttpRequest.Builder request(String target) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + member.clientPort() + target));
    }

    private Iterator<String> lines(HttpRequest.Builder request) throws IOException, InterruptedException {
        var response = http.send(request.build(), HttpResponse.BodyHandlers.ofLines());
        assertThat(response.statusCode()).isEqualTo(200);
        return response.body().iterator();
    }

    private HttpRequest.Builder v2(String user, String target) {
        byte[] login = (user + ":" + PASSWORD).getBytes(StandardCharsets.UTF_8);
        return request("/v2/keys" + target)
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
    }

    @Test
    void shouldEndAWatchOfTheGateway() throws Exception {
        start("simple");
        Iterator<String> watch = lines(request("/v3/watch")
                .header("Authorization", member.login("alice", PASSWORD))
                .POST(HttpRequest.BodyPublishers.ofString("{\"create_request\":{\"key\":\"YQ==\"}}")));
        assertThat(watch.next()).contains("created");
        deleteUser("alice");
        put("a", "secret");
        assertThat(watch.next()).contains(EtcdError.LOGIN_ENDED_TEXT);
    }

    /** Uses a plain socket, because the JDK's client can miss an end of input that closely follows a message. */
    @Test
    void shouldEndAWatchOnAWebSocket() throws Exception {
        start("simple");
        try (Socket socket = new Socket("127.0.0.1", member.clientPort())) {
            socket.setSoTimeout((int) LIMIT.toMillis());
            String upgrade =
                    "GET /v3/watch HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                            + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
                            + "Cookie: token=" + member.login("alice", PASSWORD) + "\r\n\r\n";
            socket.getOutputStream().write(upgrade.getBytes(StandardCharsets.US_ASCII));
            readUntil(socket, "\r\n\r\n");
            byte[] create = "{\"create_request\":{\"key\":\"YQ==\"}}".getBytes(StandardCharsets.US_ASCII);
            // The header of a final text frame, whose mask of zeros leaves the text as it is.
            socket.getOutputStream().write(new byte[] {(byte) 0x81, (byte) (0x80 | create.length), 0, 0, 0, 0});
            socket.getOutputStream().write(create);
            readUntil(socket, "created");

            deleteUser("alice");
            put("a", "secret");

            assertThat(socket.getInputStream().readAllBytes())
                    .asString(StandardCharsets.ISO_8859_1)
                    .contains(EtcdError.LOGIN_ENDED_TEXT)
                    .doesNotContain("events");
        }
    }

    private static void readUntil(Socket socket, String text) throws IOException {
        StringBuilder received = new StringBuilder();
        while (received.indexOf(text) < 0) {
            int next = socket.getInputStream().read();
            assertThat(next).as("the byte after %s", received).isNotNegative();
            received.append((char) next);
        }
    }

    @Test
    void shouldEndWaitsOfTheV2Api() throws Exception {
        startOpen("simple", 600);
        String wait = "/own/a?wait=true&stream=true";
        grant("alice", Permission.Type.READWRITE, "/_cairn/v2/keys/own/", "/_cairn/v2/keys/own0");
        addUser("changed", "alice");
        addUser("kept", "alice");
        Iterator<String> anonymous = lines(request("/v2/keys" + wait));
        enable();
        Iterator<String> demoted = lines(v2("alice", wait));
        Iterator<String> changed = lines(v2("changed", wait));
        Iterator<String> kept = lines(v2("kept", wait));

        revokeRole("alice", "alice");
        auth().userChangePassword(passwordChange("changed", "other"));
        // The member reads the keys of v2 as root.
        auth().userChangePassword(passwordChange("root", "other"));
        http.send(
                v2("kept", "/own/a")
                        .header("Content-Type", "application/x-www-form-urlencoded")
                        .PUT(HttpRequest.BodyPublishers.ofString("value=secret"))
                        .build(),
                HttpResponse.BodyHandlers.discarding());

        assertThat(kept.next()).contains("secret");
        assertThat(anonymous).isExhausted();
        assertThat(demoted).isExhausted();
        assertThat(changed).isExhausted();
    }
}
