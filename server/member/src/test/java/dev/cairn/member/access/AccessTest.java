package dev.cairn.member.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.LeaseKeys;
import dev.cairn.auth.Operation;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.auth.token.JwtAlgorithm;
import dev.cairn.auth.token.JwtTokens;
import dev.cairn.member.request.AttachedKeys;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.FakeStatus;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import java.io.ByteArrayInputStream;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AccessTest {
    private static final long TTL_SECONDS = 300;

    /** Subject {@code O=Cairn, CN=first, CN=alice}, self-signed, valid for a hundred years. */
    private static final String ALICE = """
            -----BEGIN CERTIFICATE-----
            MIIBtzCCAV2gAwIBAgIUXj1g9Kzp9lwc8Z/9AZFCNKkU0xMwCgYIKoZIzj0EAwIw
            MDEOMAwGA1UECgwFQ2Fpcm4xDjAMBgNVBAMMBWZpcnN0MQ4wDAYDVQQDDAVhbGlj
            ZTAgFw0yNjExMjExNTA5MDNaGA8yMTI2MTAyODE1MDkwM1owMDEOMAwGA1UECgwF
            Q2Fpcm4xDjAMBgNVBAMMBWZpcnN0MQ4wDAYDVQQDDAVhbGljZTBZMBMGByqGSM49
            AgEGCCqGSM49AwEHA0IABIfVpDMs39QKUzITNoy/pwzzrAo39HVGjC1jI8sc5XOO
            WN3vAArH7XAwQA8cH/qoI85U35RcH08Km60pA0oBNCqjUzBRMB0GA1UdDgQWBBST
            /r1qnirDkoKyhycg2xOEhCzT0zAfBgNVHSMEGDAWgBST/r1qnirDkoKyhycg2xOE
            hCzT0zAPBgNVHRMBAf8EBTADAQH/MAoGCCqGSM49BAMCA0gAMEUCIQCvhEOU/amx
            8UZEhnH/BMmZrGFCD5hGMYTZWDjxyBN0FQIgSZSQyL0Ys99w3qd2E6LI9c1fWx1C
            oz121f4nT2KAXyo=
            -----END CERTIFICATE-----
            """;

    /** Subject {@code O=nobody}, without a common name. */
    private static final String NAMELESS = """
            -----BEGIN CERTIFICATE-----
            MIIBeDCCAR+gAwIBAgIUXCn4ivlcxB4EJZuv92PFaETW42UwCgYIKoZIzj0EAwIw
            ETEPMA0GA1UECgwGbm9ib2R5MCAXDTI2MTEyMTE1MDkwM1oYDzIxMjYxMDI4MTUw
            OTAzWjARMQ8wDQYDVQQKDAZub2JvZHkwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
            AARNvSGBh9fNQYWWsRPzsWxVqCLIWUcGYgkYCHoaND/v5T+cP2rqmGMaZoNnSMop
            76WStnq9606tam4ObJiUtDT+o1MwUTAdBgNVHQ4EFgQUjMubQAL2PJ3zS+oOIgC7
            7AloRgkwHwYDVR0jBBgwFoAUjMubQAL2PJ3zS+oOIgC77AloRgkwDwYDVR0TAQH/
            BAUwAwEB/zAKBggqhkjOPQQDAgNHADBEAiBcSvIr+7ze8nKUfHyNHGQ6fxlxJVwj
            x8TSgmmUoEqragIgbwqw3lvKhwgb9pDt3mdL/HywfjUjpoY+0caGw7mE9/U=
            -----END CERTIFICATE-----
            """;

    private final FakeStatus status = new FakeStatus();
    private final ArrayDeque<Completion<Long>> reads = new ArrayDeque<>();
    private final SimpleTokenProvider tokens = new SimpleTokenProvider(new SecureRandom(), TTL_SECONDS, () -> 0);
    private final ArrayDeque<Runnable> eventLoop = new ArrayDeque<>();
    private final List<Object> outcomes = new ArrayList<>();
    private final MvccStore tables = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final AuthStore users = new AuthStore(tables, tokens.users());
    private final List<Completion<Boolean>> keyWaits = new ArrayList<>();
    private @Nullable List<ByteString> attachedKeys = List.of();
    private final Access access = access(true);

    private Access access(boolean namedByCertificate) {
        return access(tokens, namedByCertificate);
    }

    private Access access(TokenProvider provider, boolean namedByCertificate) {
        LeaseKeys keys = new LeaseKeys() {
            @Override
            public @Nullable List<ByteString> attachedKeys(long lease) {
                return attachedKeys;
            }

            @Override
            public long[] leases() {
                return new long[0];
            }
        };
        AttachedKeys known = (executor, then) -> keyWaits.add(then);
        return new Access(users, provider, new RequestAuthorizer(keys), status, reads::add, known, namedByCertificate);
    }

    @BeforeEach
    void addUsers() throws AuthException {
        for (String name : new String[] {"root", "alice"}) {
            users.addUser(AuthUserAddRequest.newBuilder().setName(name).build());
        }
        users.grantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build());
        users.enable();
        tables.applied(1, 1);
    }

    @AfterEach
    void close() {
        tables.close();
    }

    private AuthInfo identity(String name) {
        return new AuthInfo(name, users.snapshot().revision());
    }

    private void identify(Access asked, @Nullable String token, @Nullable SSLSession session) {
        asked.identify(new CallerIdentity(token, session, eventLoop::add), Completion.of(outcomes::add, outcomes::add));
    }

    /** Completes the linearizable read that waits. */
    private void catchUp(long index) {
        status.appliedIndex = index;
        reads.remove().complete(index);
    }

    private void runEventLoop() {
        while (!eventLoop.isEmpty()) {
            Objects.requireNonNull(eventLoop.poll()).run();
        }
    }

    /** A waiting lock renews its lease by a call of its own. */
    @Test
    void shouldLetAnInnerCallOutlastTheTokenOfItsOuterCall() {
        String token = tokens.assign(tokens.draw(), 0, "alice", System.nanoTime());
        CallerIdentity outer = new CallerIdentity(token, null, eventLoop::add).lasting();
        access.identify(outer, Completion.of(outcomes::add, outcomes::add));
        tokens.doWork(System.nanoTime() + TimeUnit.SECONDS.toNanos(2 * TTL_SECONDS));

        access.identify(outer.lasting(), Completion.of(outcomes::add, outcomes::add));
        assertThat(outcomes).containsExactly(identity("alice"), identity("alice"));
        assertThat(access.nameOf(new CallerIdentity(token, null, eventLoop::add).lasting()))
                .isEmpty();
    }

    @Test
    void shouldHaveNoIdentityWithoutTokenAndCertificate() {
        identify(access, null, null);
        assertThat(outcomes).containsExactly(AuthInfo.NONE);
    }

    @Test
    void shouldWaitForEntryThatCreatesTheToken() {
        status.appliedIndex = 5;
        String letters = tokens.draw();
        identify(access, letters + ".6", null);
        assertThat(outcomes).isEmpty();
        reads.remove().fail(EtcdError.LEADER_CHANGED);
        runEventLoop();
        assertThat(outcomes).isEmpty();
        tokens.assign(letters, 7, "alice", System.nanoTime());
        catchUp(7);
        assertThat(outcomes).as("the apply loop hands over").isEmpty();
        runEventLoop();
        assertThat(outcomes).containsExactly(identity("alice"));
    }

    @Test
    void shouldRejectTokenThatItsEntryDidNotCreate() {
        status.appliedIndex = 5;
        identify(access, "abcdefghijklmnop.6", null);
        catchUp(7);
        runEventLoop();
        assertThat(outcomes).containsExactly(EtcdError.INVALID_AUTH_TOKEN);
    }

    @Test
    void shouldRejectTokenBeyondTheCommittedLog() {
        identify(access, "abcdefghijklmnop.999999999999", null);
        catchUp(7);
        runEventLoop();
        assertThat(outcomes).containsExactly(EtcdError.INVALID_AUTH_TOKEN);
    }

    @Test
    void shouldRejectTokenAfterTheTimeout() {
        identify(access, "abcdefghijklmnop.999999999999", null);
        reads.remove().fail(EtcdError.TIMEOUT);
        runEventLoop();
        assertThat(outcomes).containsExactly(EtcdError.INVALID_AUTH_TOKEN);
    }

    @Test
    void shouldAcceptASignedTokenOfAMemberThatIsAheadAfterCatchingUp() throws AuthException {
        JwtTokens signer = JwtTokens.ofSecret(JwtAlgorithm.HS256, new byte[32], TTL_SECONDS);
        AuthInfo login = new AuthInfo("bob", users.snapshot().revision() + 1);
        identify(
                access(new JwtTokenProvider(signer, () -> 0, () -> 1), false),
                signer.assign(login, Instant.now().getEpochSecond()),
                null);
        assertThat(outcomes).isEmpty();
        users.addUser(AuthUserAddRequest.newBuilder().setName("bob").build());
        tables.applied(2, 1);
        catchUp(2);
        runEventLoop();
        assertThat(outcomes).containsExactly(login);
    }

    @Test
    void shouldCheckAChangeOfTheClusterByTheUsersAfterCatchingUp() throws AuthException {
        String root = tokens.assign(tokens.draw(), 1, "root", System.nanoTime());
        status.appliedIndex = 1;
        check(Operation.SNAPSHOT, CompactionRequest.getDefaultInstance(), root);
        assertThat(outcomes).as("a snapshot needs no quorum").containsExactly(identity("root"));
        outcomes.clear();

        check(Operation.COMPACT, CompactionRequest.getDefaultInstance(), root);
        assertThat(outcomes).isEmpty();
        reads.remove().fail(EtcdError.LEADER_CHANGED);
        runEventLoop();
        users.changePassword(
                AuthUserChangePasswordRequest.newBuilder().setName("root").build());
        tables.applied(2, 1);
        catchUp(2);
        runEventLoop();
        assertThat(outcomes).containsExactly(EtcdError.INVALID_AUTH_TOKEN);
    }

    private void check(Operation operation, Message request, String token) {
        access.check(
                operation,
                request,
                new CallerIdentity(token, null, eventLoop::add),
                Completion.of(outcomes::add, outcomes::add));
    }

    @Test
    void shouldWaitForAttachedKeysBeforeAuthorization() {
        LeaseKeepAliveRequest renewal =
                LeaseKeepAliveRequest.newBuilder().setID(1).build();
        LeaseTimeToLiveRequest time =
                LeaseTimeToLiveRequest.newBuilder().setID(1).build();
        String alice = tokens.assign(tokens.draw(), 1, "alice", System.nanoTime());
        String root = tokens.assign(tokens.draw(), 2, "root", System.nanoTime());
        attachedKeys = null;
        check(Operation.LEASE_KEEP_ALIVE, renewal, root);
        check(Operation.LEASE_TIME_TO_LIVE, time, alice);
        assertThat(outcomes).as("who is not judged by them").containsExactly(identity("root"), identity("alice"));
        outcomes.clear();

        check(Operation.LEASE_KEEP_ALIVE, renewal, alice);
        assertThat(outcomes).isEmpty();
        assertThat(keyWaits).hasSize(1);
        keyWaits.remove(0).complete(true);
        assertThat(outcomes).as("unknown again by then").isEmpty();
        assertThat(keyWaits).hasSize(1);
        attachedKeys = List.of(ByteString.copyFromUtf8("not hers"));
        keyWaits.remove(0).complete(true);
        assertThat(outcomes).containsExactly(EtcdError.PERMISSION_DENIED);
        outcomes.clear();

        attachedKeys = null;
        check(Operation.LEASE_TIME_TO_LIVE, time.toBuilder().setKeys(true).build(), alice);
        keyWaits.remove(0).fail(EtcdError.STOPPED);
        assertThat(outcomes).containsExactly(EtcdError.STOPPED);
    }

    @Test
    void shouldDropTokenUnusedForItsTtl() {
        long now = System.nanoTime();
        String token = tokens.assign(tokens.draw(), 1, "alice", now);
        long ttl = TimeUnit.SECONDS.toNanos(TTL_SECONDS);
        assertThat(tokens.identityOf(token, 3, now + ttl - 1)).isEqualTo(new AuthInfo("alice", 3));
        assertThat(tokens.identityOf(token, 4, now + 2 * ttl - 2)).isEqualTo(new AuthInfo("alice", 4));
        assertThat(tokens.doWork(now + 3 * ttl)).isEqualTo(1);
        assertThat(tokens.identityOf(token, 4, now + 3 * ttl)).isNull();
    }

    @Test
    void shouldTakeNameFromCertificateWhereThereIsNoToken() throws CertificateException {
        SSLSession alice = session(certificate(ALICE));
        identify(access, null, alice);
        identify(access(false), null, alice);
        identify(access, null, session(certificate(NAMELESS)));
        identify(access, null, session());
        identify(access, "forged", alice);
        assertThat(outcomes)
                .containsExactly(
                        identity("alice"), AuthInfo.NONE, identity(""), AuthInfo.NONE, EtcdError.INVALID_AUTH_TOKEN);
    }

    @Test
    void shouldAllowEverythingWithoutAuthentication() {
        AuthInfo before = identity("alice");
        users.disable();
        tables.applied(2, 1);
        identify(access, "forged", null);
        assertThat(outcomes).containsExactly(AuthInfo.NONE);
        assertThat(access.isStale(AuthInfo.NONE)).isFalse();
        assertThat(access.isStale(before)).isTrue();
    }

    private static Certificate certificate(String pem) throws CertificateException {
        return CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(pem.getBytes(StandardCharsets.US_ASCII)));
    }

    /** A TLS session in which the client has presented these certificates. */
    private static SSLSession session(Certificate... chain) {
        return (SSLSession) Proxy.newProxyInstance(
                AccessTest.class.getClassLoader(), new Class<?>[] {SSLSession.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("getPeerCertificates")) {
                        assertThat(method.getName()).isIn("getValue", "putValue");
                        return null;
                    }
                    if (chain.length == 0) {
                        throw new SSLPeerUnverifiedException("no certificate");
                    }
                    return chain;
                });
    }
}
