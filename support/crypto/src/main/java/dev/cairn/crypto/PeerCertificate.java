package dev.cairn.crypto;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Reads the certificate that the peer of a TLS connection has presented. Stateless. */
public final class PeerCertificate {
    private static final String COMMON_NAME = "dev.cairn.common-name";
    private static final String SUBJECT = "dev.cairn.subject";

    private PeerCertificate() {}

    /**
     * The common name of the verified certificate; empty if it has none, null if the peer presented no certificate.
     * Decoded once per session, so that it can be read for every call.
     */
    public static @Nullable String commonName(@Nullable SSLSession session) {
        if (session == null) {
            return null;
        }
        Object known = session.getValue(COMMON_NAME);
        if (known != null) {
            return (String) known;
        }
        X509Certificate certificate = of(session);
        if (certificate == null) {
            return null;
        }
        String name;
        try {
            name = SubjectName.commonName(certificate);
        } catch (CertificateException e) {
            throw new IllegalStateException("cannot decode the subject of a verified certificate", e);
        }
        session.putValue(COMMON_NAME, name);
        return name;
    }

    /** The subject of the verified certificate; empty without one. Looked up once per session. */
    public static String subject(SSLSession session) {
        if (session.getValue(SUBJECT) instanceof String known) {
            return known;
        }
        X509Certificate certificate = of(session);
        String subject =
                certificate == null ? "" : certificate.getSubjectX500Principal().getName();
        session.putValue(SUBJECT, subject);
        return subject;
    }

    /** The verified certificate of the peer, or null. */
    public static @Nullable X509Certificate of(SSLSession session) {
        try {
            return session.getPeerCertificates()[0] instanceof X509Certificate certificate ? certificate : null;
        } catch (SSLPeerUnverifiedException e) {
            return null;
        }
    }
}
