package dev.cairn.it.kit;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.rangeOf;
import static dev.cairn.testing.history.Messages.bytes;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.AuthEnableRequest;
import dev.cairn.proto.etcdserverpb.AuthEnableResponse;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthRoleAddRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleAddResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserAddResponse;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleResponse;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.HashKVRequest;
import dev.cairn.proto.etcdserverpb.HashKVResponse;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseLeasesRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.LeaseStatus;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import dev.cairn.proto.etcdserverpb.StatusResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * One connection to a server or proxy, with the generated stubs and short forms of the common calls. It survives
 * restarts of the server. Unlike the product's client, it hides nothing: a call that fails throws gRPC's exception.
 * Thread-safe.
 *
 * <p>Each {@code with} method returns a view of the same connection. Closing any view closes the connection.
 */
public final class StubClient implements AutoCloseable {
    private static final int IN_FLIGHT_MAX = 200;
    /** A request that went to a former leader is lost, so an attempt ends long before the retries do. */
    private static final Duration ATTEMPT_LIMIT = Duration.ofSeconds(10);

    private final ManagedChannel connection;
    private final Channel channel;
    private final Duration deadline;
    private final boolean retries;

    private StubClient(ManagedChannel connection, Channel channel, Duration deadline, boolean retries) {
        this.connection = connection;
        this.channel = channel;
        this.deadline = deadline;
        this.retries = retries;
    }

    public static StubClient of(ServerProcess server) {
        return of(server.target());
    }

    public static StubClient of(String target) {
        return of(target, builder -> builder);
    }

    /** Connects with further settings of the transport. */
    public static StubClient of(String target, UnaryOperator<NettyChannelBuilder> settings) {
        return open(settings.apply(NettyChannelBuilder.forTarget(target).usePlaintext()));
    }

    /** Connects with mutual TLS. The files are read now. */
    public static StubClient overTls(String target, Path authority, Path certificate, Path key) {
        try {
            return open(NettyChannelBuilder.forTarget(
                    target,
                    TlsChannelCredentials.newBuilder()
                            .trustManager(authority.toFile())
                            .keyManager(certificate.toFile(), key.toFile())
                            .build()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static StubClient open(NettyChannelBuilder builder) {
        ManagedChannel connection = builder.build();
        return new StubClient(connection, connection, ProcessCluster.LIMIT, false);
    }

    /**
     * Connects a client that repeats its short calls while there is no leader or the member is starting, for up to
     * {@link ProcessCluster#LIMIT}. Calls on its stubs are made once.
     */
    public static StubClient retrying(ServerProcess server) {
        ManagedChannel connection = of(server).connection;
        return new StubClient(connection, connection, ProcessCluster.LIMIT, true);
    }

    /** Gives each call this much time, instead of {@link ProcessCluster#LIMIT}. */
    public StubClient withDeadline(Duration limit) {
        return new StubClient(connection, channel, limit, retries);
    }

    public StubClient withInterceptor(ClientInterceptor interceptor) {
        return new StubClient(connection, ClientInterceptors.intercept(channel, interceptor), deadline, retries);
    }

    public StubClient withHeader(String name, String value) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
        return withInterceptor(MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    public StubClient withToken(String token) {
        return withHeader("token", token);
    }

    /** Accepts responses above gRPC's default limit of 4 MiB. */
    public StubClient withLargeResponses() {
        return withInterceptor(changing(options -> options.withMaxInboundMessageSize(Integer.MAX_VALUE)));
    }

    private static ClientInterceptor changing(UnaryOperator<CallOptions> change) {
        return new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                return next.newCall(method, change.apply(options));
            }
        };
    }

    /** The connection itself, for its state and its backoff. */
    public ManagedChannel connection() {
        return connection;
    }

    /** The channel for calls without a deadline. */
    public Channel channel() {
        return channel;
    }

    /** A stub that gives each of its calls the deadline, unless the call has one. So the stub may be kept. */
    public <S> S stub(Function<Channel, S> factory) {
        return factory.apply(ClientInterceptors.intercept(
                channel,
                changing(options -> options.getDeadline() == null ? options.withDeadlineAfter(deadline) : options)));
    }

    public KVGrpc.KVBlockingStub kv() {
        return stub(KVGrpc::newBlockingStub);
    }

    public LeaseGrpc.LeaseBlockingStub leases() {
        return stub(LeaseGrpc::newBlockingStub);
    }

    public MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
        return stub(MaintenanceGrpc::newBlockingStub);
    }

    public ClusterGrpc.ClusterBlockingStub cluster() {
        return stub(ClusterGrpc::newBlockingStub);
    }

    public AuthGrpc.AuthBlockingStub auth() {
        return stub(AuthGrpc::newBlockingStub);
    }

    /** Starts a call without a deadline. */
    public <Q, R> OpenCall<Q, R> open(MethodDescriptor<Q, R> method, Q first) {
        return new OpenCall<>(channel, method, first);
    }

    public OpenCall<WatchRequest, WatchResponse> watch(WatchRequest first) {
        return open(WatchGrpc.getWatchMethod(), first);
    }

    /** Returns the revision of the put. */
    public long put(PutRequest.Builder put) {
        return call(client -> client.kv().put(put.build())).getHeader().getRevision();
    }

    public long put(String key, String value) {
        return put(putOf(key, value));
    }

    public long put(String key, ByteString value) {
        return put(putOf(key, value));
    }

    public long put(String key, String value, long lease) {
        return put(putOf(key, value).setLease(lease));
    }

    /** Sends a put once and without a deadline, and does not wait for it. */
    public ListenableFuture<PutResponse> putAsync(PutRequest.Builder put) {
        return KVGrpc.newFutureStub(channel).put(put.build());
    }

    /** Writes {@code prefix0}, {@code prefix1} and so on, with many requests in flight and in any order. */
    public void putMany(String prefix, int count) throws InterruptedException, ExecutionException, TimeoutException {
        putMany(prefix, count, IN_FLIGHT_MAX);
    }

    public void putMany(String prefix, int count, int inFlightMax)
            throws InterruptedException, ExecutionException, TimeoutException {
        Deque<Future<?>> inFlight = new ArrayDeque<>();
        for (int i = 0; i < count; i++) {
            if (inFlight.size() == inFlightMax) {
                inFlight.remove().get(deadline.toMillis(), TimeUnit.MILLISECONDS);
            }
            inFlight.add(putAsync(putOf(prefix + i, "v" + i)));
        }
        for (Future<?> each : inFlight) {
            each.get(deadline.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    public RangeResponse get(RangeRequest.Builder range) {
        return call(client -> client.kv().range(range.build()));
    }

    public RangeResponse get(String key) {
        return get(rangeOf(key));
    }

    /** The values of a key, or of a range of keys, by a linearizable read. */
    public List<String> values(String key, String end) {
        return get(rangeOf(key).setRangeEnd(bytes(end))).getKvsList().stream()
                .map(each -> each.getValue().toStringUtf8())
                .toList();
    }

    public DeleteRangeResponse delete(String key) {
        return delete(key, "");
    }

    public DeleteRangeResponse delete(String key, String end) {
        var request = DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
        return call(client -> client.kv().deleteRange(request.build()));
    }

    public TxnResponse txn(TxnRequest.Builder txn) {
        return call(client -> client.kv().txn(txn.build()));
    }

    /** Compacts, and waits until the compacted revisions have been removed. */
    public void compact(long revision) {
        var request = CompactionRequest.newBuilder().setRevision(revision).setPhysical(true);
        change(client -> client.kv().compact(request.build()), "required revision has been compacted");
    }

    /** Returns the ID of the new lease. */
    public long grant(long seconds) {
        return grant(0, seconds);
    }

    public long grant(long lease, long seconds) {
        var request = LeaseGrantRequest.newBuilder().setID(lease).setTTL(seconds);
        return call(client -> client.leases().leaseGrant(request.build())).getID();
    }

    public void revoke(long lease) {
        var request = LeaseRevokeRequest.newBuilder().setID(lease);
        change(client -> client.leases().leaseRevoke(request.build()), "requested lease not found");
    }

    /** The remaining seconds and the keys of a lease. */
    public LeaseTimeToLiveResponse timeToLive(long lease) {
        var request = LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true);
        return call(client -> client.leases().leaseTimeToLive(request.build()));
    }

    /** Renews a lease once, on a stream that stays open until the response; returns the remaining seconds. */
    public long keepAlive(long lease) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        return call(client -> {
            var renewal = client.stub(limited -> new OpenCall<>(limited, LeaseGrpc.getLeaseKeepAliveMethod(), request));
            long seconds = renewal.next().getTTL();
            renewal.halfClose();
            return seconds;
        });
    }

    public List<Long> leaseIds() {
        return call(client -> client.leases().leaseLeases(LeaseLeasesRequest.getDefaultInstance()))
                .getLeasesList()
                .stream()
                .map(LeaseStatus::getID)
                .toList();
    }

    public StatusResponse status() {
        return call(client -> client.maintenance().status(StatusRequest.getDefaultInstance()));
    }

    /** The latest revision that this member has applied. */
    public long revision() {
        return status().getHeader().getRevision();
    }

    /** The active alarms known to this member. */
    public List<AlarmType> alarms() {
        return call(client -> client.maintenance().alarm(AlarmRequest.getDefaultInstance())).getAlarmsList().stream()
                .map(AlarmMember::getAlarm)
                .toList();
    }

    /** The digest at a revision; at the latest one for 0. */
    public HashKVResponse hashKv(long revision) {
        var request = HashKVRequest.newBuilder().setRevision(revision);
        return call(client -> client.maintenance().hashKV(request.build()));
    }

    public List<Member> members() {
        return call(client -> client.cluster().memberList(MemberListRequest.getDefaultInstance()))
                .getMembersList();
    }

    /** Returns a token for {@link #withToken}. */
    public String logIn(String user, String password) {
        var request = AuthenticateRequest.newBuilder().setName(user).setPassword(password);
        return auth().authenticate(request.build()).getToken();
    }

    public AuthUserAddResponse addUser(String user, String password) {
        return auth().userAdd(AuthUserAddRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build());
    }

    public AuthRoleAddResponse addRole(String role) {
        return auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(role).build());
    }

    public AuthUserGrantRoleResponse grantRole(String user, String role) {
        return auth().userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser(user)
                .setRole(role)
                .build());
    }

    public AuthRoleGrantPermissionResponse permit(String role, Permission.Builder permission) {
        var request = AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(permission);
        return auth().roleGrantPermission(request.build());
    }

    public AuthEnableResponse enableAuth() {
        return auth().authEnable(AuthEnableRequest.getDefaultInstance());
    }

    /** For a request that takes effect once. An attempt that timed out may be applied, and the next one is refused. */
    private void change(Function<StubClient, ?> change, String refusal) {
        AtomicInteger attempts = new AtomicInteger();
        try {
            var ignored = call(client -> {
                attempts.incrementAndGet();
                return change.apply(client);
            });
        } catch (StatusRuntimeException e) {
            if (attempts.get() == 1
                    || !String.valueOf(e.getStatus().getDescription()).endsWith(refusal)) {
                throw e;
            }
        }
    }

    private <T> T call(Function<StubClient, T> call) {
        if (!retries) {
            return call.apply(this);
        }
        long start = System.nanoTime();
        while (true) {
            try {
                return call.apply(withDeadline(ATTEMPT_LIMIT));
            } catch (StatusRuntimeException e) {
                if (!isTemporary(e.getStatus()) || System.nanoTime() - start > deadline.toNanos()) {
                    throw e;
                }
            }
            connection.resetConnectBackoff();
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(50));
        }
    }

    private static boolean isTemporary(Status status) {
        return switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED -> true;
            // etcd has no code for a dropped proposal, and gRPC has none for a connection that was just closed.
            case UNKNOWN ->
                String.valueOf(status.getDescription()).contains("raft proposal dropped")
                        || status.getCause() instanceof ClosedChannelException;
            default -> false;
        };
    }

    @Override
    public void close() {
        connection.shutdownNow();
    }
}
