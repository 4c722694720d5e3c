package dev.cairn.rpc;

import com.google.protobuf.MessageLite;
import dev.cairn.admin.diagnosis.ClientTable.Kind;
import dev.cairn.gotext.GoDuration;
import dev.cairn.member.entry.RequestText;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.serving.WireMessage;
import dev.cairn.telemetry.metrics.Histogram;
import dev.cairn.telemetry.metrics.ServerMetrics;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Times reads, and logs the slow ones with etcd's message and fields. Thread-safe. */
final class ReadMeter {
    private static final Logger LOG = LoggerFactory.getLogger(ReadMeter.class);

    private final Duration expected;
    private final ServerMetrics metrics;
    private final ByOutcome ranges;
    private final ByOutcome readTxns;
    private final ByOutcome rangeExecutions;

    /** The two series of one kind of call. Each is created at its first call, as in etcd. Thread-safe. */
    private static final class ByOutcome {
        private final Function<String, Histogram> series;
        private volatile @Nullable Histogram succeeded;
        private volatile @Nullable Histogram failed;

        /**
         * @param series returns the series for successful or failed calls; must return the same object for the same
         *     text
         */
        ByOutcome(Function<String, Histogram> series) {
            this.series = series;
        }

        void observe(boolean success, long nanos) {
            Histogram known = success ? succeeded : failed;
            if (known == null) {
                known = series.apply(Boolean.toString(success));
                if (success) {
                    succeeded = known;
                } else {
                    failed = known;
                }
            }
            known.observeNanos(nanos);
        }
    }

    /** @param expected reads that take longer are logged */
    ReadMeter(ServerMetrics metrics, Duration expected) {
        this.metrics = metrics;
        this.expected = expected;
        ranges = new ByOutcome(success -> metrics.requestDurationSeconds.with(success, "Range"));
        readTxns = new ByOutcome(success -> metrics.requestDurationSeconds.with(success, "ReadonlyTxn"));
        rangeExecutions = new ByOutcome(metrics.rangeDurationSeconds::with);
    }

    void finished(FinishedCall call) {
        // Requests that were rejected as invalid were not executed.
        if (call.kind() != Kind.READ || call.status().getCode() == Status.Code.INVALID_ARGUMENT) {
            return;
        }
        boolean success = call.status().isOk();
        if (call.request() instanceof RangeRequest range) {
            ranges.observe(success, call.nanos());
            rangeExecutions.observe(success, call.nanos());
            logIfSlow("read-only range ", range, call);
        } else if (call.request() instanceof TxnRequest txn) {
            readTxns.observe(success, call.nanos());
            logIfSlow("read-only txn ", txn, call);
        }
    }

    private void logIfSlow(String prefix, MessageLite request, FinishedCall call) {
        if (call.nanos() <= expected.toNanos()) {
            return;
        }
        metrics.slowApplyTotal.increment();
        var line = LOG.atWarn()
                .setMessage("apply request took too long")
                .addKeyValue("took", GoDuration.format(Duration.ofNanos(call.nanos())))
                .addKeyValue("expected-duration", GoDuration.format(expected))
                .addKeyValue("prefix", prefix)
                .addKeyValue("request", () -> RequestText.of(request))
                .addKeyValue("response", () -> readResponse(call.response()));
        Status status = call.status();
        (status.isOk() ? line : line.addKeyValue("error", String.valueOf(status.getDescription()))).log();
    }

    private static String readResponse(@Nullable Object response) {
        if (!(response instanceof WireMessage message)) {
            return "";
        }
        if (message.outline() instanceof RangeResponse) {
            return "range_response_count:" + message.omittedCount() + " size:" + message.size();
        }
        if (WireMessage.unwrap(message) instanceof TxnResponse txn) {
            List<String> counts = txn.getResponsesList().stream()
                    .map(op -> "range_response_count:" + op.getResponseRange().getKvsCount())
                    .toList();
            return "responses:<" + String.join(" ", counts) + "> size:" + message.size();
        }
        return "size:" + message.size();
    }
}
