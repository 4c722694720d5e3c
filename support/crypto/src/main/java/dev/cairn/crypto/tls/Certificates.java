package dev.cairn.crypto.tls;

import dev.cairn.crypto.Authorities;
import dev.cairn.crypto.ParsedCertificate;
import dev.cairn.crypto.PemBlock;
import dev.cairn.crypto.RevokedSerials;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/** Reads certificates and revocation lists from TLS files. Stateless. */
public final class Certificates {
    static final String ML_DSA =
            "a certificate has an ML-DSA key, which the TLS of Java does not support; use RSA, ECDSA or Ed25519";

    private Certificates() {}

    private interface Parser<C> {
        C parse(byte[] der) throws CertificateException;
    }

    /** Returns the certificates of the file in order, at least one. Blocks of other types are skipped. */
    public static List<ParsedCertificate> in(TlsFile file) throws TlsException {
        return in(file, file.blocks(), ParsedCertificate::new);
    }

    /**
     * Like {@link #in(TlsFile)}, but an application's file may also have certificates that only the JDK parses. Such
     * files often serve other Java libraries too. A flag's file is refused for them, as by etcd.
     */
    static List<X509Certificate> chain(TlsFile file) throws TlsException {
        return chain(file, file.blocks());
    }

    private static List<X509Certificate> chain(TlsFile file, List<PemBlock> blocks) throws TlsException {
        return in(file, blocks, der -> {
            try {
                return new ParsedCertificate(der);
            } catch (CertificateException e) {
                if (!file.source().isOfApplication()) {
                    throw e;
                }
                return (X509Certificate)
                        CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
            }
        });
    }

    /** Only the certificates that Go can parse are trusted, and there must be one. */
    public static Authorities authorities(TlsFile bundle) throws TlsException {
        List<ParsedCertificate> trusted = new ArrayList<>();
        List<PemBlock> blocks =
                bundle.blocks().stream().filter(PemBlock::isCertificate).toList();
        for (X509Certificate certificate : chain(bundle, blocks)) {
            try {
                trusted.add(ParsedCertificate.of(certificate));
            } catch (CertificateException e) {
                TlsLog.skippedBlock(bundle.source(), certificate.getSubjectX500Principal() + ": " + e.getMessage());
            }
        }
        if (!trusted.isEmpty() && trusted.stream().allMatch(ParsedCertificate::hasMlDsaKey)) {
            throw bundle.bad(ML_DSA);
        }
        if (trusted.removeIf(ParsedCertificate::hasMlDsaKey)) {
            TlsLog.skippedBlock(bundle.source(), ML_DSA);
        }
        // Without any, the strict reading fails with the line and the reason.
        return Authorities.of(trusted.isEmpty() ? in(bundle, blocks, ParsedCertificate::new) : trusted);
    }

    private static <C> List<C> in(TlsFile file, List<PemBlock> blocks, Parser<C> parser) throws TlsException {
        List<C> certificates = new ArrayList<>();
        for (PemBlock block : blocks) {
            if (block.isCertificate()) {
                try {
                    certificates.add(parser.parse(block.content()));
                } catch (CertificateException e) {
                    throw file.bad(
                            "the certificate on line " + block.line() + " is malformed (" + e.getMessage() + ")", e);
                }
            }
        }
        if (certificates.isEmpty()) {
            throw file.without("certificate", "x509 -inform der");
        }
        return certificates;
    }

    public static RevokedSerials revocations(TlsFile file) throws TlsException {
        try {
            return RevokedSerials.in(file.content());
        } catch (CertificateException | PemBlock.MalformedPemException e) {
            throw file.bad("invalid revocation list (" + e.getMessage() + ")", e);
        }
    }
}
