package dev.cairn.transport.tls;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.Set;

/**
 * The serial numbers of a certificate revocation list, in DER or PEM. As in etcd, only the serial number is checked;
 * the issuer, signature and age of the list are not, because the operator is responsible for the file. Immutable.
 */
final class Revocations {
    private final Set<BigInteger> serials = new HashSet<>();

    private Revocations() {}

    static Revocations none() {
        return new Revocations();
    }

    static Revocations in(TlsFile file) throws TlsException {
        Revocations revocations = new Revocations();
        try {
            X509CRL list = (X509CRL)
                    CertificateFactory.getInstance("X.509").generateCRL(new ByteArrayInputStream(file.content()));
            Set<? extends X509CRLEntry> entries = list.getRevokedCertificates();
            if (entries != null) {
                entries.forEach(entry -> revocations.serials.add(entry.getSerialNumber()));
            }
            return revocations;
        } catch (GeneralSecurityException | RuntimeException e) {
            throw file.bad("invalid revocation list (" + e.getMessage() + ")", e);
        }
    }

    boolean contains(X509Certificate certificate) {
        return serials.contains(certificate.getSerialNumber());
    }
}
