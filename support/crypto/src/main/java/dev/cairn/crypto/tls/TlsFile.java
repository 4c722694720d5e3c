package dev.cairn.crypto.tls;

import dev.cairn.crypto.PemBlock;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** A TLS file, with its content at the time of reading. Immutable. */
public record TlsFile(TlsPath source, byte[] content) {
    /** Larger than any real CA bundle or revocation list. Limits the memory that a wrong path can take. */
    private static final int BYTES_MAX = 64 << 20;

    /** The first byte of a certificate or key in DER form. */
    private static final byte DER_SEQUENCE = 0x30;

    public static TlsFile read(TlsPath source) throws TlsException {
        try (InputStream in = Files.newInputStream(source.path())) {
            // Pipes and devices have no size, so the read is bounded too.
            if (Files.size(source.path()) <= BYTES_MAX) {
                byte[] content = in.readNBytes(BYTES_MAX);
                if (in.read() < 0) {
                    return new TlsFile(source, content);
                }
            }
        } catch (IOException e) {
            throw new TlsException(source.unreadable(e), e);
        }
        throw new TlsException(source.unusable("it is larger than " + BYTES_MAX + " bytes"));
    }

    Path path() {
        return source.path();
    }

    /** The PEM blocks of the file in order. Text around them is ignored. */
    List<PemBlock> blocks() throws TlsException {
        try {
            return PemBlock.in(content, damage -> TlsLog.skippedBlock(source, damage));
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
        if (source.isOfApplication()) {
            return bad(
                    reason + ": it has no line \"-----BEGIN " + wanted.toUpperCase(Locale.ROOT) + "-----\" in ASCII");
        }
        String types = blocks().stream().map(PemBlock::type).distinct().collect(Collectors.joining(", "));
        return bad(types.isEmpty() ? reason + ": no line begins with -----BEGIN in ASCII" : reason + ", only " + types);
    }

    /** Returns an error that names this file and the reason. */
    TlsException bad(String reason) {
        return new TlsException(source.unusable(reason));
    }

    TlsException bad(String reason, Throwable cause) {
        return new TlsException(source.unusable(reason), cause);
    }
}
