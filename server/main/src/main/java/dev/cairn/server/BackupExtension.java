package dev.cairn.server;

import dev.cairn.backup.destination.BackupWitness;
import dev.cairn.backup.destination.ListingLimits;
import dev.cairn.backup.schedule.ScheduledBackups;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.FreeSpace;
import dev.cairn.backup.writer.Timelines;
import dev.cairn.config.ServerConfig;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.MemberCore;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.member.guard.DirectoryGuard;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.storage.directory.BackupLink;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Connects scheduled backups with a member. Created and stopped by one thread. */
final class BackupExtension implements Extension {
    private final ScheduledBackups backups;
    private final Timelines timelines;

    BackupExtension(ServerResources resources, MemberCore core, AdminExtension admin) {
        ServerConfig config = resources.config;
        DirectoryGuard directories = resources.peers.directories();
        RecoveredState state = resources.state();
        SharedStore store = state.store();
        boolean upgraded = resources.files.hadStore && directories.bootstrapId() == 0 && store.currentRevision() > 1;
        long quota = config.quotaBackendBytes() < 0 ? BackendQuota.DEFAULT_BYTES : config.quotaBackendBytes();
        timelines = Objects.requireNonNull(resources.files.timelines);
        List<BackupLink> links = new ArrayList<>();
        Optional.ofNullable(ScheduledBackups.openLink(
                        state.walDirectory(), state.identity().clusterId(), upgraded))
                .ifPresent(links::add);
        if (config.autoJoin()) {
            links.addAll(BackupWitness.linksOf(config));
        }
        BackupHost host = new BackupHost(
                state.identity(),
                store,
                core.replication().status(),
                core.replication().reads(),
                admin.reports(),
                timelines,
                directories::bootstrapId,
                directories.directory(),
                links,
                FreeSpace.reservingFor(
                        List.of(config.memberDir(), state.walDirectory()),
                        () -> Math.max(0, quota - store.fileBytesWithoutOverhead())),
                ListingLimits.DEFAULT,
                name -> resources.threads.owner.newPool(name, 1),
                Clock.systemUTC(),
                NanoClock.SYSTEM);
        backups = new ScheduledBackups(
                config.backups().orElseThrow(), resources.files.bucket, host, resources.metrics.backups());
        admin.reportBackups(backups);
    }

    @Override
    public List<Duty> duties(long nowNanos) {
        return List.of(backups);
    }

    @Override
    public void stop() {
        backups.close();
    }

    @Override
    public void close() {
        timelines.close();
    }
}
