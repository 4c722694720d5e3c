package dev.cairn.it.soak;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Makes calls at random members and records what their responses claim. A call that fails throws gRPC's exception; its
 * outcome is unknown. Confined to one thread.
 */
final class SoakClient {
    final SplittableRandom random;
    final Observations seen;

    private final SoakCluster members;

    SoakClient(SoakCluster members, Observations seen, SplittableRandom random) {
        this.members = members;
        this.seen = seen;
        this.random = random;
    }

    /** The connection to any member. */
    StubClient any() {
        return at(random.nextInt(SoakCluster.COUNT));
    }

    /** The connection to a member. A call on it that is not answered in time is a finding. */
    StubClient at(int member) {
        StubClient client = members.client(member);
        client.connection().resetConnectBackoff();
        return client.withInterceptor(new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                seen.count(method.getBareMethodName());
                return next.newCall(method, options);
            }
        });
    }

    /** Runs a step. Returns false if a call in it has failed as calls may during a fault. */
    boolean attempt(Runnable step) {
        try {
            step.run();
            return true;
        } catch (StatusRuntimeException e) {
            Status status = e.getStatus();
            String text = String.valueOf(status.getDescription());
            assertThat(text).as("a call without an answer").doesNotContain("CallOptions deadline exceeded");
            boolean ofServer = status.getCause() == null;
            if (ofServer
                    && !text.contains("the store is damaged")
                    && (text.contains("Exception")
                            || text.contains("corrupt")
                            || (text.contains("space exceeded") && !seen.expectsNoSpace())
                            || status.getCode() == Status.Code.INTERNAL)) {
                throw new AssertionError("a call has failed: " + status, e);
            }
            seen.count("failed: " + (ofServer ? text.replaceAll("[0-9]+", "N") : status.getCode()));
            return false;
        }
    }

    /** Repeats a step until it succeeds. */
    void insist(String what, Runnable step) {
        await(what)
                .atMost(SoakCluster.LIMIT.multipliedBy(2))
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .until(() -> attempt(step));
    }

    /**
     * Waits until a member copies its store for a defragmentation. That is a short part of it, which chance rarely
     * hits.
     */
    void awaitCopy() {
        await("the copy of a defragmentation")
                .atMost(SoakCluster.LIMIT)
                .pollInterval(Duration.ofMillis(2))
                .pollInSameThread()
                .until(members::isCopying);
    }

    ByteString value(int length) {
        byte[] value = new byte[length];
        random.nextBytes(value);
        // Half of it compresses.
        Arrays.fill(value, length / 2, length, (byte) 'x');
        return ByteString.copyFrom(value);
    }

    void put(String key, int length, long lease) {
        PutRequest.Builder put = putOf(key, value(length)).setLease(lease);
        claimWritten(put.build(), seen.ordered(() -> any().put(put), Long::longValue));
    }

    private void claimWritten(PutRequest put, long revision) {
        var written = new KeyVersions.Version(
                put.getKey().toStringUtf8(), revision, put.getValue().hashCode());
        seen.claim(history -> assertThat(history.at(written.key(), revision))
                .as("an acknowledged write")
                .isEqualTo(written));
    }

    /** Writes the keys in one transaction, if the first was last changed at this revision; 0 if it does not exist. */
    void putIfUnchanged(List<String> keys, long guard, int length, long lease) {
        TxnRequest.Builder request = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(bytes(keys.get(0)))
                        .setTarget(Compare.CompareTarget.MOD)
                        .setModRevision(guard));
        for (String key : keys) {
            request.addSuccessBuilder().setRequestPut(putOf(key, value(length)).setLease(lease));
        }
        TxnResponse response =
                seen.ordered(() -> any().txn(request), txn -> txn.getHeader().getRevision());
        long revision = response.getHeader().getRevision();
        boolean succeeded = response.getSucceeded();
        if (succeeded) {
            request.getSuccessList().forEach(put -> claimWritten(put.getRequestPut(), revision));
        }
        seen.claim(history -> {
            KeyVersions.Version before = history.at(keys.get(0), succeeded ? revision - 1 : revision);
            assertThat((before == null ? 0 : before.revision()) == guard)
                    .as("guard %d of %s at revision %d", guard, before, revision)
                    .isEqualTo(succeeded);
        });
    }

    void delete(String prefix) {

        DeleteRangeResponse response = seen.ordered(
                () -> any().delete(prefix, KeyVersions.endOf(prefix)),
                deletion -> deletion.getHeader().getRevision());
        long revision = response.getHeader().getRevision();
        seen.claim(history -> {
            assertThat(history.list(prefix, revision))
                    .as("keys after their deletion")
                    .isEmpty();
            if (response.getDeleted() > 0) {
                assertThat(history.list(prefix, revision - 1).size())
                        .as("deleted keys")
                        .isEqualTo(response.getDeleted());
            }
        });
    }

    /** A linearizable read of the first keys with the prefix; of all, for a limit of 0. */
    RangeResponse list(StubClient member, String prefix, int limit) {

        RangeResponse response = seen.ordered(
                () -> member.get(prefixOf(prefix).setLimit(limit)),
                range -> range.getHeader().getRevision());
        long revision = response.getHeader().getRevision();
        long count = response.getCount();
        List<KeyVersions.Version> found =
                response.getKvsList().stream().map(KeyVersions.Version::of).toList();
        seen.claim(history -> {
            List<KeyVersions.Version> all = history.list(prefix, revision);
            assertThat(count)
                    .as("the count of %s at revision %d", prefix, revision)
                    .isEqualTo(all.size());
            assertThat(found)
                    .as("the keys of %s at revision %d", prefix, revision)
                    .isEqualTo(limit == 0 ? all : all.subList(0, Math.min(limit, all.size())));
        });
        return response;
    }

    /** The caller chooses the ID, so that it knows the lease even if the call fails. */
    void grant(long lease, long seconds) {
        any().grant(lease, seconds);
    }

    /** Makes sure that the lease does not exist. */
    void revoke(long lease) {
        insist("a revocation", () -> {
            try {
                any().revoke(lease);
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() != Status.Code.NOT_FOUND) {
                    throw e;
                }
            }
        });
    }

    /** Returns the seconds that the lease has; 0 if it has ended. */
    long renew(long lease) {
        ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call =
                any().stub(channel -> channel.newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT));
        return ClientCalls.blockingUnaryCall(
                        call, LeaseKeepAliveRequest.newBuilder().setID(lease).build())
                .getTTL();
    }
}
