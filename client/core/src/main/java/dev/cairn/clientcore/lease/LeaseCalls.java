package dev.cairn.clientcore.lease;

import dev.cairn.client.Keys;
import dev.cairn.client.Leases;
import dev.cairn.client.Leases.TimeToLive;
import dev.cairn.clientcore.engine.Calls;
import dev.cairn.clientcore.engine.ClientTime;
import dev.cairn.clientcore.engine.TimedOperation;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseLeasesRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Builds the request for each method of {@link Leases}, and says whether it may be repeated. Immutable. */
record LeaseCalls(Calls calls) {
    TimedOperation<Long> grant(Duration ttl) {
        return calls.repeatable(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder()
                        .setTTL(ClientTime.secondsOf(ClientTime.positive(ttl)))
                        .build(),
                LeaseGrantResponse::getID);
    }

    TimedOperation<Void> grantWithId(long id, Duration ttl) {
        if (id == 0) {
            throw new IllegalArgumentException("no lease can have the ID 0");
        }
        return calls.write(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder()
                        .setID(id)
                        .setTTL(ClientTime.secondsOf(ClientTime.positive(ttl)))
                        .build());
    }

    TimedOperation<Boolean> renew(long id) {
        return calls.repeatable(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(id).build(),
                response -> response.getTTL() > 0);
    }

    TimedOperation<Void> revoke(long id) {
        return calls.write(
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(id).build());
    }

    TimedOperation<Optional<TimeToLive>> timeToLive(long id) {
        return calls.repeatable(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(id).build(),
                LeaseCalls::timesIn);
    }

    TimedOperation<List<String>> keys(long id) {
        return calls.repeatable(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build(),
                response -> response.getKeysList().stream()
                        .map(key -> Keys.of(key.toByteArray()))
                        .sorted(Keys::compare)
                        .toList());
    }

    TimedOperation<List<Long>> list() {
        return calls.repeatable(
                LeaseGrpc.getLeaseLeasesMethod(),
                LeaseLeasesRequest.getDefaultInstance(),
                response -> response.getLeasesList().stream()
                        .map(lease -> lease.getID())
                        .toList());
    }

    Leases.KeepAlive keepAlive(long id) {
        KeepAliveLoop loop = new KeepAliveLoop(calls.caller(), id);
        calls.caller().open(loop);
        return loop;
    }

    /** A lease whose revocation is overdue has a negative time left, so only the granted time shows that it exists. */
    private static Optional<TimeToLive> timesIn(LeaseTimeToLiveResponse response) {
        Duration remaining = Duration.ofSeconds(Math.max(0, response.getTTL()));
        return response.getGrantedTTL() == 0
                ? Optional.empty()
                : Optional.of(new TimeToLive(Duration.ofSeconds(response.getGrantedTTL()), remaining));
    }
}
