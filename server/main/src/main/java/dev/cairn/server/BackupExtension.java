package dev.cairn.server;

import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.schedule.ScheduledBackups;
import dev.cairn.config.BackupSettings;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.api.MemberStatus;
import dev.cairn.member.identity.DirectoryGuard;
import dev.cairn.member.thread.Duty;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.threads.ThreadOwner;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Connects scheduled backups with a member. Created and stopped by one thread. */
final class BackupExtension implements Extension {
    private final ScheduledBackups backups;

    /** @param hadStore whether the data directory had a store before this start */
    BackupExtension(
            BackupSettings settings,
            @Nullable BackupBucket bucket,
            RecoveredState state,
            boolean hadStore,
            DirectoryGuard directories,
            MemberStatus status,
            ThreadOwner threads,
            Metrics metrics) {
        boolean upgraded =
                hadStore && directories.founding() == 0 && state.store().currentRevision() > 1;
        backups = new ScheduledBackups(
                settings,
                bucket,
                state.store(),
                state.identity(),
                directories::founding,
                directories.directory(),
                ScheduledBackups.openLink(state.walDirectory(), state.identity().clusterId(), upgraded),
                status::isLeader,
                new SecureRandom()::nextLong,
                name -> threads.newPool(name, 1),
                Clock.systemUTC(),
                NanoClock.SYSTEM,
                metrics.backups());
    }

    @Override
    public List<Duty> duties(long nowNanos) {
        return List.of(backups);
    }

    @Override
    public void stop() {
        backups.close();
    }
}
