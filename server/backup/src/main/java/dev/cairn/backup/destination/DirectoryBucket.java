package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.remote.Bucket;
import dev.cairn.files.Directories;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/** A local directory that is used like a bucket: a backup directory, or a download of a prefix. Immutable. */
final class DirectoryBucket implements Bucket {
    /** A directory is not sorted, so each page reads all its names. A page of this size takes about 25 MB. */
    private static final int PAGE_NAMES = 100_000;

    private final Path top;

    DirectoryBucket(Path top) {
        this.top = top;
    }

    @Override
    public Page list(String directory, String after) throws IOException {
        NavigableSet<String> names = new TreeSet<>();
        Path level = top.resolve(directory);
        if (Files.isDirectory(level)) {
            BackupDirectory.forEachName(level, name -> {
                boolean fits = names.size() < PAGE_NAMES || name.compareTo(names.last()) < 0;
                if (fits && name.compareTo(after) > 0 && names.add(name) && names.size() > PAGE_NAMES) {
                    names.pollLast();
                }
            });
        }
        NavigableMap<String, Long> sizes = new TreeMap<>();
        for (String name : names) {
            // A running server may remove a file at any time. Its length is then 0.
            File file = new File(level.toFile(), name);
            sizes.put(file.isDirectory() ? name + '/' : name, file.length());
        }
        return new Page(sizes, names.size() == PAGE_NAMES);
    }

    @Override
    public InputStream get(String key) throws IOException {
        return Files.newInputStream(top.resolve(key));
    }

    @Override
    public void put(String key, long bytes, Content content) throws IOException {
        if (bytes != 0) {
            throw new IllegalArgumentException("only markers are written to " + top);
        }
        Path file = top.resolve(key);
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        Files.write(file, new byte[0]);
        Directories.syncParent(file);
    }

    @Override
    public void delete(String key) throws IOException {
        Files.deleteIfExists(top.resolve(key));
    }
}
