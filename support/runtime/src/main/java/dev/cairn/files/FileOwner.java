package dev.cairn.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import org.jspecify.annotations.Nullable;

/**
 * The user and group of a directory in which root works. They could not open the files that root creates there.
 *
 * <p>The owner may be hostile to root, so links in the directory are not followed, and files with a second name are
 * left alone. Immutable.
 */
public final class FileOwner {
    /** Belongs to the file system whose mount point the directory is. */
    public static final String LOST_AND_FOUND = "lost+found";

    private static final String ROOT = "root";

    private final PosixFileAttributes owner;

    private FileOwner(PosixFileAttributes owner) {
        this.owner = owner;
    }

    /** Returns null unless root runs this process, and the path is a directory of another user. */
    public static @Nullable FileOwner of(Path directory) {
        if (!ROOT.equals(System.getProperty("user.name"))) {
            return null;
        }
        try {
            PosixFileAttributes attributes = Files.readAttributes(directory, PosixFileAttributes.class);
            return attributes.isDirectory() && !isRoot(attributes) ? new FileOwner(attributes) : null;
        } catch (IOException | UnsupportedOperationException e) {
            // Whoever needs the directory reports that it cannot be read.
            return null;
        }
    }

    private static boolean isRoot(PosixFileAttributes attributes) {
        return attributes.owner().getName().equals(ROOT);
    }

    public String name() {
        return owner.owner().getName();
    }

    /** Gives the directory, if it exists, and root's files in it to this owner. */
    public void give(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return;
        }
        if (Files.isSymbolicLink(directory)) {
            try (DirectoryStream<Path> target = Files.newDirectoryStream(directory)) {
                // The link may have been changed since its owner was noted.
                PosixFileAttributes now = view(target, directory.resolve(".")).readAttributes();
                if (now.owner().equals(owner.owner())) {
                    giveEntries(target);
                }
            }
            return;
        }
        Path absolute = directory.toAbsolutePath();
        try (DirectoryStream<Path> parent = Files.newDirectoryStream(absolute.resolveSibling("."))) {
            give(parent, absolute);
        }
    }

    private void giveEntries(DirectoryStream<Path> directory) throws IOException {
        for (Path entry : directory) {
            if (!entry.endsWith(LOST_AND_FOUND)) {
                give(directory, entry);
            }
        }
    }

    private void give(DirectoryStream<Path> parent, Path entry) throws IOException {
        try {
            PosixFileAttributeView view = view(parent, entry);
            PosixFileAttributes attributes = view.readAttributes();
            if (attributes.isDirectory()) {
                try (DirectoryStream<Path> entries = parent instanceof SecureDirectoryStream<Path> secure
                        ? secure.newDirectoryStream(entry.getFileName(), NOFOLLOW_LINKS)
                        : Files.newDirectoryStream(entry)) {
                    giveEntries(entries);
                }
            }
            if (isRoot(attributes) && (attributes.isDirectory() || (attributes.isRegularFile() && hasOneName(entry)))) {
                view.setGroup(owner.group());
                view.setOwner(owner.owner());
            }
        } catch (NoSuchFileException e) {
            // A running server has deleted it.
        }
    }

    private static boolean hasOneName(Path file) throws IOException {
        return Files.getAttribute(file, "unix:nlink", NOFOLLOW_LINKS).equals(1);
    }

    /** Relative to the open directory where the system can do that, so that no link can be put into the path. */
    private static PosixFileAttributeView view(DirectoryStream<Path> parent, Path entry) {
        return parent instanceof SecureDirectoryStream<Path> secure
                ? secure.getFileAttributeView(entry.getFileName(), PosixFileAttributeView.class, NOFOLLOW_LINKS)
                : Files.getFileAttributeView(entry, PosixFileAttributeView.class, NOFOLLOW_LINKS);
    }
}
