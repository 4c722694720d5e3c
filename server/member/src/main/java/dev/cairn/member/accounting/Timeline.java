package dev.cairn.member.accounting;

import dev.cairn.proto.cairnpb.Sample;
import dev.cairn.telemetry.metrics.Histogram;
import dev.cairn.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The rates and mean latencies of the last hour. One thread runs it every {@link #INTERVAL}; any thread reads it. */
public final class Timeline implements Runnable {
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final long SAMPLES_MAX = Duration.ofHours(1).dividedBy(INTERVAL);

    private final Metrics metrics;

    /** Guarded by itself. */
    private final Deque<Totals> totals = new ArrayDeque<>();

    private record Latency(long count, double seconds) {
        long meanMicrosSince(Latency before) {
            return count == before.count ? 0 : Math.round(1e6 * (seconds - before.seconds) / (count - before.count));
        }
    }

    private record Totals(long wallMillis, long nanos, long writes, Latency write, Latency read, Latency sync) {}

    public Timeline(Metrics metrics) {
        this.metrics = metrics;
        run();
    }

    @Override
    public void run() {
        Histogram syncs = metrics.disk.walFsyncDurationSeconds;
        Totals now = new Totals(
                System.currentTimeMillis(),
                System.nanoTime(),
                metrics.mvcc.putTotal.value() + metrics.mvcc.deleteTotal.value(),
                requests("Put", "DeleteRange", "Txn"),
                requests("Range", "ReadonlyTxn"),
                new Latency(syncs.count(), syncs.sum()));
        synchronized (totals) {
            if (totals.size() > SAMPLES_MAX) {
                totals.removeFirst();
            }
            totals.addLast(now);
        }
    }

    private Latency requests(String... types) {
        long count = 0;
        double seconds = 0;
        for (String type : types) {
            Histogram series = metrics.server.requestDurationSeconds.find("true", type);
            if (series != null) {
                count += series.count();
                seconds += series.sum();
            }
        }
        return new Latency(count, seconds);
    }

    /** The oldest first. */
    public List<Sample> samples() {
        List<Totals> all;
        synchronized (totals) {
            all = List.copyOf(totals);
        }
        List<Sample> samples = new ArrayList<>();
        for (int i = 1; i < all.size(); i++) {
            Totals before = all.get(i - 1);
            Totals now = all.get(i);
            samples.add(Sample.newBuilder()
                    .setEndMillis(now.wallMillis())
                    .setMillis(TimeUnit.NANOSECONDS.toMillis(now.nanos() - before.nanos()))
                    .setWrites(now.writes() - before.writes())
                    .setReads(now.read().count() - before.read().count())
                    .setWriteMicros(now.write().meanMicrosSince(before.write()))
                    .setReadMicros(now.read().meanMicrosSince(before.read()))
                    .setSyncMicros(now.sync().meanMicrosSince(before.sync()))
                    .build());
        }
        return samples;
    }
}
