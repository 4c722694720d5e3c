package dev.cairn.server;

import dev.cairn.config.ServerConfig;
import dev.cairn.files.ProcessLimits;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.member.thread.SharedResult;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.telemetry.metrics.ProcessMetrics;
import dev.cairn.telemetry.metrics.ProcessorWait;
import dev.cairn.telemetry.metrics.TcpSegments;
import dev.cairn.transport.net.ConnectionLimit;
import dev.cairn.transport.tls.CertificateExpiries;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * The vitals that come from files: disk space, memory, descriptors, waits for a processor, lost packets and
 * certificates. They are read on request, on another thread, because a disk may hang. Thread-safe; never blocks.
 */
final class HostVitals {
    private static final Duration WAIT = Duration.ofSeconds(1);
    private static final long SHARED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ServerConfig config;
    private final SharedResult<Vitals> readings;
    private volatile Vitals last = Vitals.getDefaultInstance();

    // Confined to the reader.
    private ProcessorWait earlierWait = new ProcessorWait(0, 0);
    private ProcessorWait recentWait = earlierWait;
    private TcpSegments earlierSegments = TcpSegments.UNKNOWN;
    private TcpSegments recentSegments = TcpSegments.UNKNOWN;

    HostVitals(ServerConfig config, Executor reader) {
        this.config = config;
        readings = new SharedResult<>(
                () -> CompletableFuture.supplyAsync(this::read, reader), took -> SHARED_NANOS, NanoClock.SYSTEM);
    }

    /** Completes normally within a second: with the previous reading if a new one takes longer, or else with none. */
    CompletableFuture<Vitals> get() {
        return readings.getOr(WAIT, () -> last);
    }

    /** Call on the reader, every few seconds. A reading covers the time since the last call but one. */
    void sample() {
        earlierWait = recentWait;
        recentWait = ProcessorWait.read();
        TcpSegments segments = TcpSegments.read();
        earlierSegments = recentSegments.equals(TcpSegments.UNKNOWN) ? segments : recentSegments;
        recentSegments = segments;
    }

    private Vitals read() {
        TcpSegments segments = TcpSegments.read().since(earlierSegments);
        Vitals.Builder vitals = Vitals.newBuilder()
                .setSentSegments(segments.sent())
                .setResentSegments(segments.resent())
                .setResidentBytes(ProcessMetrics.residentBytes())
                .setDescriptors(ProcessMetrics.openDescriptors())
                .setDescriptorsMax((long) ProcessLimits.openFiles())
                .setProcessorWaitPercent(ProcessorWait.read().percentSince(earlierWait))
                .addAllCertificates(CertificateExpiries.of(config));
        ConnectionLimit.OF_PROCESS
                .busiestHost()
                .ifPresent(host -> vitals.getBusiestHostBuilder()
                        .setCount(host.connections())
                        .setDetail(host.address().getHostAddress()));
        for (Path directory : List.of(config.memberDir(), config.walDir())) {
            try {
                FileStore disk = Files.getFileStore(directory);
                long free = disk.getUsableSpace();
                if (vitals.getDiskBytes() == 0 || free < vitals.getDiskFreeBytes()) {
                    vitals.setDiskFreeBytes(free).setDiskBytes(disk.getTotalSpace());
                }
            } catch (IOException | UnsupportedOperationException e) {
                // Unknown, as for a member in memory.
            }
        }
        last = vitals.build();
        return last;
    }
}
