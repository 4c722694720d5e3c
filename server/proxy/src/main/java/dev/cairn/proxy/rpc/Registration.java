package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this proxy registered under a lease, so that other proxies see it while it runs. If the lease expires, the
 * proxy registers again, at most once a second. At most one call is in flight.
 */
final class Registration {
    private static final Logger LOG = LoggerFactory.getLogger(Registration.class);
    private static final long RETRY_MILLIS = 1_000;
    private static final long CALL_LIMIT_SECONDS = 5;

    private final Kv kv;
    private final LeaseGrpc.LeaseStub leases;
    private final Renewals renewals;
    private final EventLoop loop;
    private final String prefix;
    private final ProxyNames.ProxyAddress place;
    private final long ttlSeconds;

    /** @param kv as clients see it */
    Registration(
            Kv kv,
            Channel channel,
            Renewals renewals,
            EventLoop loop,
            String prefix,
            ProxyNames.ProxyAddress place,
            long ttlSeconds) {
        this.kv = kv;
        this.leases = LeaseGrpc.newStub(channel).withWaitForReady();
        this.renewals = renewals;
        this.loop = loop;
        this.prefix = prefix;
        this.place = place;
        this.ttlSeconds = ttlSeconds;
    }

    /** Registers the proxy and keeps it registered. */
    void open() {
        ProxiedCaller.NOBODY.runApart(() -> leases.withDeadlineAfter(CALL_LIMIT_SECONDS, TimeUnit.SECONDS)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build(), new Step<LeaseGrantResponse>() {
                    @Override
                    public void onNext(LeaseGrantResponse granted) {
                        write(granted.getID());
                    }
                }));
    }

    private void write(long lease) {
        kv.put(
                PutRequest.newBuilder()
                        .setKey(ProxyNames.key(prefix, place.address()))
                        .setValue(ProxyNames.value(place))
                        .setLease(lease)
                        .build(),
                new Step<ByteString>() {
                    @Override
                    public void onNext(ByteString response) {
                        LOG.atInfo()
                                .setMessage("registered session with lease")
                                .addKeyValue("addr", place.address())
                                .addKeyValue("lease-ttl", ttlSeconds)
                                .log();
                        renewLater(lease, System.nanoTime());
                    }
                });
    }

    /** @param aliveNanos when the lease was last known to exist */
    private void renewLater(long lease, long aliveNanos) {
        loop.schedule(() -> renew(lease, aliveNanos), ttlSeconds * 1_000 / 3, TimeUnit.MILLISECONDS);
    }

    private void renew(long lease, long aliveNanos) {
        long asked = System.nanoTime();
        renewals.renew(ProxiedCaller.NOBODY, lease, new Renewals.Waiting() {
            @Override
            public void renewed(LeaseKeepAliveResponse response) {
                if (response.getTTL() > 0) {
                    renewLater(lease, asked);
                } else {
                    expired();
                }
            }

            @Override
            public void failed(Status status) {
                if (System.nanoTime() - aliveNanos < TimeUnit.SECONDS.toNanos(ttlSeconds)) {
                    renewLater(lease, aliveNanos);
                } else {
                    expired();
                }
            }
        });
    }

    private void expired() {
        LOG.warn("session expired; possible network partition or server restart");
        LOG.warn("creating a new session to rejoin");
        loop.schedule(this::open, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** One call of the registration; if it fails, the registration starts again. */
    private abstract class Step<A> implements StreamObserver<A> {
        @Override
        public void onError(Throwable error) {
            LOG.atWarn()
                    .setMessage("failed to create a session")
                    .addKeyValue("error", error.getMessage())
                    .log();
            loop.schedule(Registration.this::open, RETRY_MILLIS, TimeUnit.MILLISECONDS);
        }

        @Override
        public void onCompleted() {
            // The response was handled in onNext.
        }
    }
}
