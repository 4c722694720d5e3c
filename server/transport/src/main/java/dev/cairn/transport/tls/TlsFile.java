package dev.cairn.transport.tls;

import dev.cairn.crypto.PemBlock;
import dev.cairn.gotext.GoErrors;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;

/**
 * A file that an option names, with its content at the time of reading. Immutable.
 *
 * @param option the option without dashes, for messages
 */
record TlsFile(String option, Path path, byte[] content) {
    /** Larger than any real CA bundle or revocation list. Limits the memory that a wrong path can take. */
    private static final long BYTES_MAX = 64L << 20;

    /** The first byte of a certificate or key in DER form. */
    private static final byte DER_SEQUENCE = 0x30;

    static TlsFile read(String option, Path path) throws TlsException {
        try {
            if (Files.size(path) > BYTES_MAX) {
                throw new TlsException("--" + option + " " + path + " is larger than " + BYTES_MAX + " bytes");
            }
            return new TlsFile(option, path, Files.readAllBytes(path));
        } catch (NoSuchFileException | AccessDeniedException e) {
            throw new TlsException("--" + option + " " + GoErrors.text(e), e);
        } catch (TlsException e) {
            throw e;
        } catch (IOException e) {
            throw new TlsException("--" + option + " " + path + " cannot be read: " + e.getMessage(), e);
        }
    }

    static List<TlsFile> readAll(List<TlsSettings.Named> all) throws TlsException {
        List<TlsFile> files = new ArrayList<>(all.size());
        for (TlsSettings.Named named : all) {
            files.add(read(named.option(), named.path()));
        }
        return files;
    }

    /** Whether two reads of the same files returned the same content. */
    static boolean same(List<TlsFile> some, List<TlsFile> others) {
        for (int i = 0; i < some.size(); i++) {
            if (!Arrays.equals(some.get(i).content(), others.get(i).content())) {
                return false;
            }
        }
        return true;
    }

    /** The PEM blocks of the file in order. Text around them is ignored. */
    List<PemBlock> blocks() throws TlsException {
        try {
            return PemBlock.in(
                    content,
                    damage -> LoggerFactory.getLogger(TlsFile.class)
                            .atWarn()
                            .setMessage("skipped a damaged block of a TLS file")
                            .addKeyValue("path", path)
                            .addKeyValue("error", damage)
                            .log());
        } catch (PemBlock.MalformedPemException e) {
            throw bad("invalid PEM encoding: " + e.getMessage(), e);
        }
    }

    /**
     * Returns the error for a file that does not contain the wanted type of block; the message names what it contains
     * instead.
     *
     * @param conversion the openssl arguments that convert the file from DER to PEM
     */
    TlsException without(String wanted, String conversion) throws TlsException {
        String reason = "no PEM-encoded " + wanted + " found";
        if (content.length == 0) {
            return bad(reason + ": the file is empty");
        }
        if (content[0] == DER_SEQUENCE) {
            return bad(reason + ": the file is binary; convert it with \"openssl " + conversion
                    + " -in FILE -out FILE.pem\"");
        }
        String types = blocks().stream().map(PemBlock::type).distinct().collect(Collectors.joining(", "));
        return bad(types.isEmpty() ? reason + ": no line begins with -----BEGIN" : reason + ", only " + types);
    }

    /** Returns an error that names this file and the reason. */
    TlsException bad(String reason) {
        return new TlsException("--" + option + " " + path + " cannot be used: " + reason);
    }

    TlsException bad(String reason, Throwable cause) {
        return new TlsException("--" + option + " " + path + " cannot be used: " + reason, cause);
    }
}
