package dev.cairn.rpc;

import com.google.protobuf.MessageLite;
import dev.cairn.gotext.GoDuration;
import dev.cairn.member.entry.RequestText;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.serving.WireMessage;
import io.grpc.Grpc;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs slow calls, and all calls at the level debug, with etcd's message and fields. Stateless. */
final class RequestStatsLog {
    private static final Logger LOG = LoggerFactory.getLogger(RequestStatsLog.class);

    private RequestStatsLog() {}

    static void finished(FinishedCall call, boolean isSlow) {
        MessageLite request = call.request();
        if (request == null || !(LOG.isDebugEnabled() || (isSlow && LOG.isWarnEnabled()))) {
            return;
        }
        Stats stats = Stats.of(request, call.response());
        Object remote = call.call().getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        (LOG.isDebugEnabled() ? LOG.atDebug() : LOG.atWarn())
                .setMessage("request stats")
                .addKeyValue(
                        "start time", Instant.now().minusNanos(call.nanos()).toString())
                .addKeyValue("time spent", GoDuration.format(Duration.ofNanos(call.nanos())))
                .addKeyValue("remote", String.valueOf(remote).replaceFirst("^/", ""))
                .addKeyValue("response type", "/" + call.method().getFullMethodName())
                .addKeyValue("request count", stats.requestCount())
                .addKeyValue("request size", stats.requestSize())
                .addKeyValue("response count", stats.responseCount())
                .addKeyValue("response size", stats.responseSize())
                .addKeyValue("request content", stats.content())
                .log();
    }

    /** etcd's fields for a slow call; -1 for calls that etcd does not measure. */
    private record Stats(long requestCount, long requestSize, long responseCount, long responseSize, String content) {
        static Stats of(MessageLite request, @Nullable Object sent) {
            String content = RequestText.of(request);
            long size = ClientMeter.bytesOf(sent);
            Object response = sent instanceof WireMessage message ? message.outline() : sent;
            return switch (request) {
                case RangeRequest _ ->
                    new Stats(
                            0,
                            request.getSerializedSize(),
                            response instanceof RangeResponse range ? range.getCount() : 0,
                            size,
                            content);
                case PutRequest _ -> new Stats(1, request.getSerializedSize(), 0, size, content);
                case DeleteRangeRequest _ ->
                    new Stats(
                            0,
                            request.getSerializedSize(),
                            response instanceof DeleteRangeResponse deleted ? deleted.getDeleted() : 0,
                            size,
                            content);
                case TxnRequest txn -> ofTxn(txn, response, size, content);
                // Other requests may contain passwords.
                default -> new Stats(-1, -1, -1, -1, "");
            };
        }

        private static Stats ofTxn(TxnRequest request, @Nullable Object response, long size, String content) {
            if (!(response instanceof TxnResponse answer)) {
                return new Stats(0, 0, 0, size, content);
            }
            List<RequestOp> taken = answer.getSucceeded() ? request.getSuccessList() : request.getFailureList();
            long bytes = taken.stream().mapToLong(RequestOp::getSerializedSize).sum();
            return new Stats(taken.size(), bytes, 0, size, content);
        }
    }
}
