package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Inventory;
import dev.cairn.backup.archive.SegmentEnds;
import java.io.IOException;
import java.util.function.Supplier;

/** The backup directory of a member, shared by its archive, its full backups and its uploads. Thread-safe. */
final class LocalBackups {
    private final Supplier<BackupDirectory> directories;
    private final Timelines timelines;
    private final SegmentEnds ends = new SegmentEnds();

    /** @param directories returns the directory, which changes if the founding ID does */
    LocalBackups(Supplier<BackupDirectory> directories, Timelines timelines) {
        this.directories = directories;
        this.timelines = timelines;
    }

    BackupDirectory directory() {
        return directories.get();
    }

    SegmentEnds ends() {
        return ends;
    }

    /** Lists the directory. Changes nothing. */
    Survey survey(BackupDirectory directory, long timeline) throws IOException {
        Inventory found = directory.inventory();
        ends.retain(found.files().segments());
        return Survey.of(found, timeline, timelines, ends);
    }

    /** Lists the directory, and writes the markers that must be there before the first file of the timeline. */
    Survey enter(BackupDirectory directory, Timeline timeline) throws IOException {
        Survey survey = survey(directory, timeline.id());
        survey.addMissing(timelines.edgesTo(timeline.id()), directory::mark);
        return survey;
    }
}
