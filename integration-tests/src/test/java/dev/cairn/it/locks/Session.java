package dev.cairn.it.locks;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.testing.history.Messages.bytes;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.cairn.it.kit.OpenCall;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.proto.v3electionpb.CampaignRequest;
import dev.cairn.proto.v3electionpb.CampaignResponse;
import dev.cairn.proto.v3electionpb.ElectionGrpc;
import dev.cairn.proto.v3electionpb.LeaderRequest;
import dev.cairn.proto.v3electionpb.LeaderResponse;
import dev.cairn.proto.v3lockpb.LockGrpc;
import dev.cairn.proto.v3lockpb.LockRequest;
import dev.cairn.proto.v3lockpb.LockResponse;
import dev.cairn.proto.v3lockpb.UnlockRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** A client with its own connection. Confined to the test's thread. */
final class Session implements AutoCloseable {
    static final long WAIT_SECONDS = 20;

    final StubClient stubs;
    final ElectionGrpc.ElectionBlockingStub election;

    Session(ServerProcess server) {
        stubs = StubClient.of(server);
        election = stubs.stub(ElectionGrpc::newBlockingStub);
    }

    long grant(long id) {
        return stubs.grant(id, 600);
    }

    ListenableFuture<LockResponse> lock(String name, long lease) {
        return LockGrpc.newFutureStub(stubs.channel())
                .lock(LockRequest.newBuilder()
                        .setName(bytes(name))
                        .setLease(lease)
                        .build());
    }

    long unlock(ByteString key) {
        return stubs.stub(LockGrpc::newBlockingStub)
                .unlock(UnlockRequest.newBuilder().setKey(key).build())
                .getHeader()
                .getRevision();
    }

    ListenableFuture<CampaignResponse> campaign(String name, long lease, String value) {
        return ElectionGrpc.newFutureStub(stubs.channel())
                .campaign(CampaignRequest.newBuilder()
                        .setName(bytes(name))
                        .setLease(lease)
                        .setValue(bytes(value))
                        .build());
    }

    /** The notifications of an observer: values with their revisions, and the final status of the stream. */
    Observation observe(String name) {
        return new Observation(stubs.open(
                ElectionGrpc.getObserveMethod(),
                LeaderRequest.newBuilder().setName(bytes(name)).build()));
    }

    record Observation(OpenCall<LeaderRequest, LeaderResponse> call) implements AutoCloseable {
        String next() {
            try {
                LeaderResponse response = call.next();
                return response.getHeader().getRevision() + " " + text(response.getKv());
            } catch (StatusRuntimeException e) {
                return e.getStatus().getCode().toString();
            }
        }

        @Override
        public void close() {
            call.close();
        }
    }

    void compact(long revision) {
        var ignored = stubs.kv()
                .compact(CompactionRequest.newBuilder().setRevision(revision).build());
    }

    /** The keys with this prefix. */
    List<String> keys(String prefix) {
        return range(prefix).getKvsList().stream()
                .map(kv -> kv.getKey().toStringUtf8())
                .toList();
    }

    RangeResponse range(String prefix) {
        return stubs.get(prefixOf(prefix));
    }

    void awaitKeys(String prefix, int count) {
        await(
                () -> keys(prefix).size() == count,
                () -> count + " keys under " + prefix + ", there are " + keys(prefix));
    }

    private static void await(BooleanSupplier condition, java.util.function.Supplier<String> wanted) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("no " + wanted.get());
            }
            Thread.onSpinWait();
        }
    }

    /** The result, or the code and text of the error. */
    static String outcome(Callable<?> call) throws Exception {
        try {
            return String.valueOf(call.call());
        } catch (StatusRuntimeException e) {
            return text(e.getStatus());
        } catch (ExecutionException e) {
            return text(Status.fromThrowable(e));
        }
    }

    static <T> T get(ListenableFuture<T> answer) throws Exception {
        return answer.get(WAIT_SECONDS, TimeUnit.SECONDS);
    }

    static String text(LockResponse response) {
        return response.getHeader().getRevision() + " " + response.getKey().toStringUtf8();
    }

    static String text(CampaignResponse response) {
        var leader = response.getLeader();
        return response.getHeader().getRevision() + " "
                + leader.getName().toStringUtf8() + " "
                + leader.getKey().toStringUtf8() + " " + leader.getRev() + " " + leader.getLease();
    }

    static String text(KeyValue kv) {
        return kv.getKey().toStringUtf8() + "=" + kv.getValue().toStringUtf8() + " created " + kv.getCreateRevision()
                + " modified " + kv.getModRevision() + " version " + kv.getVersion() + " lease " + kv.getLease();
    }

    private static String text(Status status) {
        return status.getCode() + ": " + status.getDescription();
    }

    @Override
    public void close() {
        stubs.close();
    }
}
