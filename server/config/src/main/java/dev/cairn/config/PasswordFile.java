package dev.cairn.config;

import dev.cairn.gotext.GoErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads a password from a file of one line in UTF-8. Stateless. */
public final class PasswordFile {
    /** bcrypt uses no more of a password. */
    private static final int PASSWORD_BYTES = 72;

    /** Far more than a password with its line ends. */
    private static final int READ_BYTES = 1024;

    private PasswordFile() {}

    /**
     * Returns the password without its line end. Blanks are part of it.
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
        List<String> lines = text.lines().filter(line -> !line.isBlank()).toList();
        if (lines.size() != 1) {
            throw unusable(file, lines.isEmpty() ? "is empty" : "has several lines; keep only the password");
        }
        String password = lines.getFirst();
        if (password.startsWith("\uFEFF") || password.contains("\0")) {
            throw unusable(file, "has a byte order mark or a zero byte; save it as plain UTF-8");
        }
        if (password.getBytes(StandardCharsets.UTF_8).length > PASSWORD_BYTES) {
            throw unusable(file, "has a password of more than " + PASSWORD_BYTES + " bytes; choose a shorter one");
        }
        return password;
    }

    private static IOException unusable(Path file, String fault) {
        return new IOException("the password file " + file + " " + fault);
    }
}
