package dev.cairn.clientcore.leases;

import dev.cairn.client.Keys;
import dev.cairn.client.Leases;
import dev.cairn.client.Leases.TimeToLive;
import dev.cairn.clientcore.calls.ClientRpcs;
import dev.cairn.clientcore.calls.Pending;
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
record LeaseCalls(ClientRpcs calls) {
    Pending<Long> grant(Duration ttl) {
        return calls.repeatable(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder().setTTL(calls.secondsOf(ttl)).build(),
                LeaseGrantResponse::getID);
    }

    Pending<Void> grantWithId(long id, Duration ttl) {
        if (id == 0) {
            throw new IllegalArgumentException("no lease can have the ID 0");
        }
        return calls.write(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder()
                        .setID(id)
                        .setTTL(calls.secondsOf(ttl))
                        .build());
    }

    Pending<Boolean> renew(long id) {
        return calls.repeatable(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(id).build(),
                response -> response.getTTL() > 0);
    }

    Pending<Void> revoke(long id) {
        return calls.write(
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(id).build());
    }

    Pending<Optional<TimeToLive>> timeToLive(long id) {
        return calls.repeatable(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(id).build(),
                LeaseCalls::timesIn);
    }

    Pending<List<String>> keys(long id) {
        return calls.repeatable(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build(),
                response -> response.getKeysList().stream()
                        .map(key -> Keys.of(key.toByteArray()))
                        .sorted(Keys::compare)
                        .toList());
    }

    Pending<List<Long>> list() {
        return calls.repeatable(
                LeaseGrpc.getLeaseLeasesMethod(),
                LeaseLeasesRequest.getDefaultInstance(),
                response -> response.getLeasesList().stream()
                        .map(lease -> lease.getID())
                        .toList());
    }

    Leases.KeepAlive keepAlive(long id) {
        return calls.keepAlive(id);
    }

    /** A lease whose revocation is overdue has a negative time left, so only the granted time shows that it exists. */
    private static Optional<TimeToLive> timesIn(LeaseTimeToLiveResponse response) {
        Duration remaining = Duration.ofSeconds(Math.max(0, response.getTTL()));
        return response.getGrantedTTL() == 0
                ? Optional.empty()
                : Optional.of(new TimeToLive(Duration.ofSeconds(response.getGrantedTTL()), remaining));
    }
}
