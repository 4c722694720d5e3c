package dev.cairn.transport.tls;

import dev.cairn.crypto.PemBlock;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Reads certificates from PEM files. Stateless. */
final class Certificates {
    /** The PEM types of certificates. The last one may contain additional data of openssl, which is ignored. */
    private static final Set<String> TYPES = Set.of("CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE");

    private Certificates() {}

    /** Returns the certificates of the file in order, at least one. Blocks of other types are skipped. */
    static List<X509Certificate> in(TlsFile file) throws TlsException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (PemBlock block : file.blocks()) {
            if (TYPES.contains(block.type())) {
                certificates.add(decode(file, block));
            }
        }
        if (certificates.isEmpty()) {
            throw file.without("certificate", "x509 -inform der");
        }
        return certificates;
    }

    private static X509Certificate decode(TlsFile file, PemBlock block) throws TlsException {
        try {
            return (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(block.content()));
        } catch (CertificateException e) {
            throw file.bad("the certificate on line " + block.line() + " is malformed (" + e.getMessage() + ")", e);
        }
    }
}
