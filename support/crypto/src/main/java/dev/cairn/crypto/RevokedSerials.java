package dev.cairn.crypto;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The serial numbers in a file of certificate revocation lists, in DER or PEM. As in etcd, only the serial number is
 * checked; the issuer, signature and age of a list are not, because the operator is responsible for the file.
 * Immutable.
 */
public final class RevokedSerials {
    private static final RevokedSerials NONE = new RevokedSerials(Set.of());

    /** A list that is passed over would leave its certificates valid. */
    private static final String MIXED = "the file must have only DER, or only PEM in ASCII";

    /** Finds the bytes that each list in DER or UTF-16 has, and no text in ASCII. */
    private static final Pattern CONTROL = Pattern.compile("[\\x00-\\x08]");

    private final Set<BigInteger> serials;

    private RevokedSerials(Set<BigInteger> serials) {
        this.serials = serials;
    }

    public static RevokedSerials none() {
        return NONE;
    }

    /** Reads all lists of a file, of which there must be at least one. */
    public static RevokedSerials in(byte[] file) throws CertificateParsingException, PemBlock.MalformedPemException {
        List<Der> lists = new ArrayList<>();
        // A list in DER is long enough for its length to begin with a byte that is not ASCII.
        if (file.length > 1
                && file[0] == Der.SEQUENCE
                && (file[1] < 0 || PemBlock.in(file).isEmpty())) {
            Der all = new Der(file);
            while (all.isNext(Der.SEQUENCE)) {
                lists.add(all.next());
            }
            int end = lists.stream().mapToInt(list -> list.encoded().length).sum();
            if (!new String(file, end, file.length - end, StandardCharsets.ISO_8859_1).isBlank()) {
                throw new CertificateParsingException(MIXED);
            }
        } else if (CONTROL.matcher(new String(file, StandardCharsets.ISO_8859_1))
                .find()) {
            throw new CertificateParsingException(MIXED);
        } else {
            for (PemBlock block : PemBlock.in(file)) {
                if (block.type().endsWith("CRL")) {
                    lists.add(new Der(block.content()).next(Der.SEQUENCE));
                }
            }
        }
        if (lists.isEmpty()) {
            throw new CertificateParsingException("the file has no revocation list");
        }
        Set<BigInteger> serials = new HashSet<>();
        for (Der list : lists) {
            read(list.next(Der.SEQUENCE), serials);
        }
        return new RevokedSerials(serials);
    }

    private static void read(Der fields, Set<BigInteger> serials) throws CertificateParsingException {
        fields.optional(Der.INTEGER);
        // The algorithm and the issuer, then one or two times.
        fields.next(Der.SEQUENCE);
        fields.next(Der.SEQUENCE);
        if (!fields.isNext(Der.UTC_TIME) && !fields.isNext(Der.GENERALIZED_TIME)) {
            throw Der.malformed("revocation list");
        }
        while (fields.isNext(Der.UTC_TIME) || fields.isNext(Der.GENERALIZED_TIME)) {
            fields.next();
        }
        for (Der entries = fields.optional(Der.SEQUENCE); entries.hasMore(); ) {
            // etcd compares the magnitudes.
            serials.add(entries.next(Der.SEQUENCE).next(Der.INTEGER).integer().abs());
        }
    }

    /** Throws if one of the certificates is revoked. */
    public void check(X509Certificate[] chain) throws CertificateException {
        for (X509Certificate certificate : chain) {
            if (serials.contains(certificate.getSerialNumber())) {
                throw new CertificateException(
                        "certificate serial " + certificate.getSerialNumber().toString(16) + " revoked",
                        new CertPathValidatorException(
                                "revoked", null, null, -1, CertPathValidatorException.BasicReason.REVOKED));
            }
        }
    }
}
