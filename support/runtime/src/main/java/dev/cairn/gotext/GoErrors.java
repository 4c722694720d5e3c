package dev.cairn.gotext;

import java.net.NoRouteToHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Describes exceptions for logs and messages. Errors of files and connections get Go's words, because operators and
 * their alerts search logs for those. Stateless.
 */
public final class GoErrors {
    /** Netty's native transport begins an error with the call that has failed. */
    private static final Pattern SYSTEM_CALL = Pattern.compile("^\\w+\\(\\.\\.\\) failed[^:]*: ");

    /** Netty appends the address to the error of a connection attempt, in the form {@code name/address:port}. */
    private static final Pattern DIAL =
            Pattern.compile("(?<reason>[^:]+): [\\w.-]*/(?<address>(?:\\d+(?:\\.\\d+){3}|\\[[\\w.:%]+]):\\d+)");

    /** What a message has where it quotes a cause without a text. */
    private static final Pattern MISSING_TEXT = Pattern.compile("(?<=^|: )null(?=$|: )");

    private GoErrors() {}

    /** Returns the message of the exception, or its type if it has none. For a failed future, describes the cause. */
    public static String text(Throwable failure) {
        Throwable cause = failure.getCause();
        if (cause != null && (failure instanceof CompletionException || failure instanceof ExecutionException)) {
            return text(cause);
        }
        // The JDK's message for the most common errors of files is only the file's name.
        if (failure instanceof FileSystemException failed && failed.getReason() == null && failed.getFile() != null) {
            String reason = reason(failed);
            if (reason != null) {
                return failed.getFile() + ": " + reason;
            }
        }
        String message = failure.getMessage();
        if (message == null || message.isEmpty()) {
            // Netty's native transport gives this error no text.
            return failure instanceof NoRouteToHostException
                    ? "no route to host"
                    : failure.getClass().getSimpleName();
        }
        if (cause != null && cause.getMessage() == null) {
            message = MISSING_TEXT.matcher(message).replaceFirst(Matcher.quoteReplacement(text(cause)));
        }
        return reword(message);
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

    /** Rewords the message of one of Netty's exceptions. Other messages are returned as they are. */
    private static String reword(String message) {
        String text = SYSTEM_CALL.matcher(message).replaceFirst("");
        Matcher dial = DIAL.matcher(text);
        if (!dial.matches()) {
            return text;
        }
        String reason = dial.group("reason").toLowerCase(Locale.ROOT);
        return "dial tcp " + dial.group("address") + ": "
                + (reason.startsWith("connection timed out") ? "i/o timeout" : "connect: " + reason);
    }
}
