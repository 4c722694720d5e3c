package dev.cairn.etcdutl.member;

import dev.cairn.proto.EtcdError;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;

/**
 * Repeats attempts on one endpoint after the other while they fail for a reason that can pass. Confined to the main
 * thread.
 */
final class Retries {
    /** etcd gives the code UNKNOWN to overload, to too few started members and to failed forwarding. */
    private static final Set<Status.Code> PASSING_CODES =
            Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.CANCELLED, Status.Code.UNKNOWN);

    private static final Set<EtcdError> PASSING_ERRORS = Set.of(
            EtcdError.LEARNER_NOT_READY,
            EtcdError.NOT_SUPPORTED_FOR_LEARNER,
            EtcdError.NOT_LEADER,
            EtcdError.NOT_CAPABLE,
            // An attempt that timed out has taken effect since the members were listed. The next attempt sees that.
            EtcdError.MEMBER_EXISTS,
            EtcdError.PEER_URL_EXISTS,
            EtcdError.MEMBER_NOT_FOUND,
            EtcdError.MEMBER_NOT_LEARNER);

    private final ClusterEndpoints endpoints;
    private final Waiting waiting;
    private String lastSuccessful = "";

    @FunctionalInterface
    interface Attempt<R> {
        R at(String endpoint) throws IOException;
    }

    @FunctionalInterface
    interface Step<R> {
        R take() throws IOException, InterruptedException;
    }

    Retries(ClusterEndpoints endpoints, Waiting waiting) {
        this.endpoints = endpoints;
        this.waiting = waiting;
    }

    /** What an attempt throws in order to be repeated. */
    static StatusRuntimeException notYet(String reason) {
        return Status.UNAVAILABLE.withDescription(reason).asRuntimeException();
    }

    <R> R run(Attempt<R> attempt) throws IOException, InterruptedException {
        return run(endpoints.all(), attempt);
    }

    /** Tries each candidate at least once, even if the time is up. */
    <R> R run(List<String> candidates, Attempt<R> attempt) throws IOException, InterruptedException {
        int first = Math.max(0, candidates.indexOf(lastSuccessful));
        while (true) {
            List<String> failures = new ArrayList<>();
            for (int i = 0; i < candidates.size(); i++) {
                String endpoint = candidates.get((first + i) % candidates.size());
                Future<?> slow = waiting.sayIfSlow(endpoint + ": no response yet");
                try {
                    R result = attempt.at(endpoint);
                    lastSuccessful = endpoint;
                    return result;
                } catch (StatusRuntimeException e) {
                    if (!canPass(e.getStatus())) {
                        throw e;
                    }
                    failures.add(endpoint + ": " + reason(e.getStatus()));
                    // A quick failure, as at a stopped member, is of interest only if no other endpoint works.
                    if (slow.isDone()) {
                        failures.forEach(waiting::say);
                    }
                } finally {
                    slow.cancel(false);
                }
            }
            waiting.pause(failures);
        }
    }

    /** Repeats a step that chooses its endpoints itself. Takes it at least once, even if the time is up. */
    <R> R repeat(Step<R> step) throws IOException, InterruptedException {
        while (true) {
            try {
                return step.take();
            } catch (StatusRuntimeException e) {
                if (!canPass(e.getStatus())) {
                    throw e;
                }
                waiting.pause(List.of(reason(e.getStatus())));
            }
        }
    }

    static boolean canPass(Status status) {
        return PASSING_CODES.contains(status.getCode())
                || PASSING_ERRORS.stream().anyMatch(error -> is(status, error));
    }

    String reason(Status status) {
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED || is(status, EtcdError.TIMEOUT)) {
            return "no response in time; the member may be down or lack a quorum";
        }
        return is(status, EtcdError.UNHEALTHY)
                ? "unhealthy cluster: the quorum is at risk until more voters have been connected for 5s"
                : endpoints.reason(status);
    }

    static boolean is(Status status, EtcdError error) {
        return error.message().equals(status.getDescription());
    }
}
