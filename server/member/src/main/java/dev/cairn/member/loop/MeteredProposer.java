package dev.cairn.member.loop;

import dev.cairn.member.entry.RequestKind;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.telemetry.metrics.Histogram;
import dev.cairn.telemetry.metrics.ServerMetrics;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Measures the time from proposal to outcome of each request, for etcd's metrics. Thread-safe. */
public final class MeteredProposer implements Proposer {
    private final Proposer proposer;
    private final ServerMetrics metrics;
    private final Map<String, Histogram> answered = new ConcurrentHashMap<>();
    private final Map<String, Histogram> unanswered = new ConcurrentHashMap<>();

    public MeteredProposer(Proposer proposer, ServerMetrics metrics) {
        this.proposer = proposer;
        this.metrics = metrics;
    }

    @Override
    public void propose(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        String kind = RequestKind.of(request);
        long start = System.nanoTime();
        proposer.propose(request, new Completion<StoreResponse>() {
            @Override
            public void complete(StoreResponse value) {
                observe(kind, true, start);
                completion.complete(value);
            }

            @Override
            public void fail(EtcdError error) {
                switch (error) {
                    case TOO_MANY_REQUESTS -> {
                        // The request was not accepted.
                    }
                    case STOPPED -> observe(kind, false, start);
                    case TIMEOUT,
                            TIMEOUT_LEADER_FAILURE,
                            TIMEOUT_CONNECTION_LOST,
                            DEADLINE_EXCEEDED,
                            REQUEST_CANCELED,
                            PROPOSAL_DROPPED -> {
                        metrics.proposalsFailedTotal.increment();
                        observe(kind, false, start);
                    }
                    // The request was applied and refused, which counts as an answer. Like etcd, this includes requests
                    // that are too large.
                    default -> observe(kind, true, start);
                }
                completion.fail(error);
            }

            @Override
            public boolean isAbandoned() {
                return completion.isAbandoned();
            }
        });
    }

    private void observe(String kind, boolean success, long startNanos) {
        (success ? answered : unanswered)
                .computeIfAbsent(kind, type -> metrics.requestDurationSeconds.with(Boolean.toString(success), type))
                .observeNanos(System.nanoTime() - startNanos);
    }
}
