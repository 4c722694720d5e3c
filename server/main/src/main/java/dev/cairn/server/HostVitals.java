package dev.cairn.server;

import dev.cairn.admin.diagnosis.Bound;
import dev.cairn.admin.diagnosis.Trends;
import dev.cairn.config.ServerConfig;
import dev.cairn.files.ProcessLimits;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.SharedResult;
import dev.cairn.proto.cairnpb.Resource;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.telemetry.metrics.ProcessMetrics;
import dev.cairn.telemetry.metrics.ProcessorWait;
import dev.cairn.telemetry.metrics.TcpSegments;
import dev.cairn.transport.listen.ConnectionLimit;
import dev.cairn.transport.tls.CertificateExpiries;
import dev.cairn.wal.WalDirectory;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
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
    private final Trends trends;
    private final boolean hadStoreFile;
    private final SharedResult<Vitals> readings;
    private volatile Vitals last = Vitals.getDefaultInstance();

    // Confined to the reader.
    private ProcessorWait earlierWait = new ProcessorWait(0, 0);
    private ProcessorWait recentWait = earlierWait;
    private TcpSegments earlierSegments = TcpSegments.UNKNOWN;
    private TcpSegments recentSegments = TcpSegments.UNKNOWN;

    HostVitals(ServerConfig config, Trends trends, Executor reader) {
        this.trends = trends;
        hadStoreFile = Files.exists(storeFile(config));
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
        Vitals.Builder disk = Vitals.newBuilder();
        addDisk(disk);
        trends.add(Bound.DISK, disk.getDiskBytes() - disk.getDiskFreeBytes(), disk.getDiskBytes());
        trends.add(Bound.DESCRIPTORS, ProcessMetrics.openDescriptors(), (long) ProcessLimits.openFiles());
    }

    private static Path storeFile(ServerConfig config) {
        return config.memberDir().resolve("lmdb").resolve("data.mdb");
    }

    /** A member in memory has no such files. */
    private boolean filesAreDeleted() {
        try {
            return hadStoreFile && !(Files.exists(storeFile(config)) && WalDirectory.exists(config.walDir()));
        } catch (IOException e) {
            // The scrub reports files that cannot be read.
            return false;
        }
    }

    /**
     * The old generation after its last collection, which is what could not be freed. It changes too rarely for a
     * trend.
     */
    private static Resource heap() {
        Resource.Builder heap = Resource.newBuilder().setName(Bound.HEAP.name());
        ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
                .map(MemoryPoolMXBean::getCollectionUsage)
                .filter(usage -> usage != null && usage.getMax() > 0)
                .limit(1)
                .forEach(usage -> heap.addUsed(usage.getUsed()).setLimit(usage.getMax()));
        return heap.build();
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
                .setFilesDeleted(filesAreDeleted())
                .addResources(heap())
                .addAllCertificates(CertificateExpiries.of(config));
        ConnectionLimit.OF_PROCESS
                .busiestHost()
                .ifPresent(host -> vitals.getBusiestHostBuilder()
                        .setCount(host.connections())
                        .setDetail(host.address().getHostAddress()));
        addDisk(vitals);
        last = vitals.build();
        return last;
    }

    private void addDisk(Vitals.Builder vitals) {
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
    }
}
