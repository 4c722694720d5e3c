package dev.cairn.backup.writer;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.backup.destination.DestinationHost;
import dev.cairn.backup.destination.DirectoryIndex;
import dev.cairn.backup.destination.ListingLimits;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.MemberReports;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.member.request.ReadGate;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.storage.directory.BackupLink;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The parts of a member that scheduled backups use. All of them are thread-safe.
 *
 * @param bootstrapId returns the bootstrap ID of the cluster; 0 for none
 * @param directoryId the ID of the data directory
 * @param links the result of {@code ScheduledBackups.openLink}, and those for a {@code BackupWitness}
 * @param newThread returns a pool of one thread with this name
 */
public record BackupHost(
        MemberIdentity identity,
        SharedStore store,
        MemberStatus status,
        ReadGate reads,
        MemberReports reports,
        Timelines timelines,
        LongSupplier bootstrapId,
        long directoryId,
        List<BackupLink> links,
        FreeSpace freeSpace,
        ListingLimits limits,
        Function<String, ExecutorService> newThread,
        Clock clock,
        NanoClock nanos) {
    /** Creates the index of the backup directory, which all threads of the member share. */
    public DirectoryIndex newIndex(Supplier<BackupDirectory> directories) {
        return new DirectoryIndex(
                directories,
                new DestinationHost(timelines::edgesTo, store::currentRevision, new SegmentEnds(), limits, nanos));
    }
}
