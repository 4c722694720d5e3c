package dev.cairn.etcdutl;

import dev.cairn.config.ConfigException;
import dev.cairn.member.diagnosis.FindingKind;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.NoArguments;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Gets a diagnosis from a cluster that may be in any state. Confined to the main thread.
 *
 * <p>All endpoints are asked at once, because any may be frozen, and without a login, because that needs a quorum. A
 * member that knows a leader is preferred: the others may only be cut off.
 */
final class DiagnosisQuery {
    /** A member takes a little over two seconds to give up on a silent peer. */
    private static final Duration BETTER_REPLY_WAIT = Duration.ofSeconds(3);

    /** The diagnosis is null unless the status is OK. */
    private record Reply(
            String endpoint,
            ManagedChannel channel,
            Status status,
            @Nullable Diagnosis diagnosis) {}

    private DiagnosisQuery() {}

    /** @param notes receives the reason if the user cannot log in */
    static Diagnosis ask(ClusterConnection cluster, PrintWriter notes)
            throws IOException, ConfigException, CommandException, InterruptedException {
        Map<String, ManagedChannel> channels = new LinkedHashMap<>();
        try {
            for (String endpoint : new LinkedHashSet<>(cluster.endpoints())) {
                channels.put(endpoint, cluster.open(endpoint));
            }
            List<Reply> replies = replies(channels, cluster.limit());
            for (Reply reply : replies) {
                if (reply.diagnosis() != null) {
                    return withLogin(cluster, reply.channel(), reply.diagnosis(), notes);
                }
            }
            return unreachable(replies);
        } finally {
            channels.values().forEach(ManagedChannel::shutdownNow);
        }
    }

    /** In the order of their arrival, except that one with a leader comes first. */
    private static List<Reply> replies(Map<String, ManagedChannel> channels, Duration limit)
            throws InterruptedException {
        BlockingQueue<Reply> arrived = new ArrayBlockingQueue<>(channels.size());
        channels.forEach((endpoint, channel) -> AdminGrpc.newStub(channel)
                .withDeadlineAfter(limit)
                .diagnose(NoArguments.getDefaultInstance(), new StreamObserver<>() {
                    private @Nullable Diagnosis diagnosis;

                    @Override
                    public void onNext(Diagnosis value) {
                        diagnosis = value;
                    }

                    @Override
                    public void onError(Throwable failure) {
                        arrived.add(new Reply(endpoint, channel, Status.fromThrowable(failure), null));
                    }

                    @Override
                    public void onCompleted() {
                        arrived.add(new Reply(endpoint, channel, Status.OK, diagnosis));
                    }
                }));
        List<Reply> replies = new ArrayList<>();
        while (replies.size() < channels.size()) {
            // Each call ends by its deadline.
            Reply reply = replies.stream().anyMatch(each -> each.diagnosis() != null)
                    ? arrived.poll(BETTER_REPLY_WAIT.toNanos(), TimeUnit.NANOSECONDS)
                    : arrived.take();
            if (reply == null) {
                break;
            }
            if (reply.diagnosis() != null && reply.diagnosis().getLeader() != 0) {
                return List.of(reply);
            }
            replies.add(reply);
        }
        return replies;
    }

    private static Diagnosis withLogin(
            ClusterConnection cluster, ManagedChannel channel, Diagnosis anonymous, PrintWriter notes)
            throws ConfigException, CommandException {
        if (!cluster.hasUser() || anonymous.getDetail() == Diagnosis.Detail.ROOT) {
            return anonymous;
        }
        if (anonymous.getLeader() == 0) {
            notes.println("Not logged in: a login needs a leader. A client certificate does not.");
            return anonymous;
        }
        try {
            return cluster.call(channel, admin -> admin.diagnose(NoArguments.getDefaultInstance()));
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.INVALID_ARGUMENT) {
                // A wrong name or password.
                throw e;
            }
            notes.println("Not logged in: " + ClusterConnection.reason(e.getStatus()));
            return anonymous;
        }
    }

    /** @throws CommandException if an endpoint has responded, but not with a diagnosis */
    private static Diagnosis unreachable(List<Reply> replies) throws CommandException {
        List<String> reasons = new ArrayList<>();
        boolean responded = false;
        for (Reply reply : replies) {
            boolean late = reply.status().getCode() == Status.Code.DEADLINE_EXCEEDED;
            responded |= !late && reply.status().getCode() != Status.Code.UNAVAILABLE;
            reasons.add(reply.endpoint() + ": "
                    + (late ? "no response in time" : ClusterConnection.reason(reply.status())));
        }
        if (responded) {
            throw new CommandException(String.join("; ", reasons), CommandException.FAILURE);
        }
        return Diagnosis.newBuilder()
                .addFindings(FindingKind.UNREACHABLE
                        .finding(Finding.Severity.CRITICAL, "No endpoint responds")
                        .addAllEvidence(reasons))
                .build();
    }
}
