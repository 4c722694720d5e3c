package dev.cairn.files;

import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import org.jspecify.annotations.Nullable;

/**
 * Describes file errors with the system's text: the messages of the JDK's exceptions often consist of the file name
 * only. Stateless.
 */
public final class FileFailures {
    private FileFailures() {}

    /** Returns the message of the exception, or its type if it has none. */
    public static String text(Throwable failure) {
        if (failure instanceof FileSystemException failed && failed.getReason() == null && failed.getFile() != null) {
            String reason = reason(failed);
            if (reason != null) {
                return failed.getFile() + ": " + reason;
            }
        }
        String message = failure.getMessage();
        return message == null ? failure.toString() : message;
    }

    /** Returns the system's text without the file name; null if there is none. */
    public static @Nullable String reason(FileSystemException failure) {
        if (failure instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (failure instanceof NoSuchFileException) {
            return "no such file or directory";
        }
        if (failure instanceof NotDirectoryException) {
            return "not a directory";
        }
        if (failure instanceof FileAlreadyExistsException) {
            return "file exists";
        }
        return failure instanceof DirectoryNotEmptyException ? "directory not empty" : failure.getReason();
    }
}
