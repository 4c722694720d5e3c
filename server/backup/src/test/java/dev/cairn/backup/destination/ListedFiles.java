package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Marker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/** All files in a directory, parsed as a member parses them. */
public record ListedFiles(Catalog files, Set<Marker> markers) {
    public static ListedFiles in(BackupDirectory directory) throws IOException {
        InventoryBuilder builder =
                new InventoryBuilder(directory, new ListingLimits(Integer.MAX_VALUE, Integer.MAX_VALUE), false, null);
        for (Path level : List.of(directory.path(), directory.archive())) {
            BackupDirectory.forEachName(level, name -> builder.add(level, name, true, 0));
        }
        Inventory inventory = builder.build();
        return new ListedFiles(inventory.files(), inventory.markers());
    }

    /** What {@code backup list} shows for these two files. */
    public static Coverage coverageOf(Full full, Segment segment) throws IOException {
        Coverage.Builder builder = new Coverage.Builder();
        builder.addByContent(segment, file -> {});
        return builder.build(List.of(full));
    }

    public List<Full> fulls() {
        return files.fulls();
    }

    public List<Segment> segments() {
        return files.segments();
    }
}
