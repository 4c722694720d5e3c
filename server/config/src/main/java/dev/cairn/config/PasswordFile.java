package dev.cairn.config;

import dev.cairn.gotext.GoErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a password from a file of one line in UTF-8. Stateless. */
public final class PasswordFile {
    /** bcrypt uses no more of a password. */
    private static final int PASSWORD_BYTES = 72;

    /** Far more than a password with its line ends. */
    private static final int READ_BYTES = 1024;

    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private PasswordFile() {}

    /**
     * Returns the password without a byte order mark and final line ends, which editors add. Blanks are part of it.
     *
     * @throws IOException if the file cannot be read or holds no usable password; the message names the file
     */
    public static String read(Path file) throws IOException {
        String text;
        try (InputStream in = Files.newInputStream(file)) {
            text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(in.readNBytes(READ_BYTES)))
                    .toString();
        } catch (CharacterCodingException e) {
            throw unusable(file, "is not in UTF-8; convert it");
        } catch (IOException e) {
            throw unusable(file, "cannot be read: " + GoErrors.text(e));
        }
        int begin = text.startsWith(BYTE_ORDER_MARK) ? 1 : 0;
        int end = text.length();
        while (end > begin && isLineEnd(text.charAt(end - 1))) {
            end--;
        }
        String password = text.substring(begin, end);
        if (password.isEmpty()) {
            throw unusable(file, "is empty");
        }
        if (password.indexOf('\0') >= 0) {
            throw unusable(file, "contains a zero byte; if it is in UTF-16, convert it to UTF-8");
        }
        if (password.chars().anyMatch(PasswordFile::isLineEnd)) {
            throw unusable(file, "has several lines; keep only the password");
        }
        if (password.getBytes(StandardCharsets.UTF_8).length > PASSWORD_BYTES) {
            throw unusable(file, "has a password of more than " + PASSWORD_BYTES + " bytes; choose a shorter one");
        }
        return password;
    }

    private static boolean isLineEnd(int character) {
        return character == '\n' || character == '\r';
    }

    private static IOException unusable(Path file, String fault) {
        return new IOException("the password file " + file + " " + fault);
    }
}
