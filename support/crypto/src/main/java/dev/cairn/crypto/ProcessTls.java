package dev.cairn.crypto;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertPath;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateFactorySpi;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Lifts the limits of the runtime's TLS that Go does not have, and installs {@link NativeCiphers}. Both affect the
 * whole JVM, so only Cairn's own process does that, and not an application that embeds a member. Thread-safe.
 */
public final class ProcessTls {
    /** Go's limit for a message with certificates. It has no limit on their number. */
    private static final String HANDSHAKE_BYTES = Integer.toString(256 << 10);

    private static final String CHAIN_LENGTH = "2048";

    private static volatile boolean ownProcess;
    private static volatile boolean nativeWanted;

    private ProcessTls() {}

    /** Call it before anything uses TLS. A property that the operator has set stays as it is. */
    public static void claimProcess() {
        ownProcess = true;
        System.getProperties().putIfAbsent("jdk.tls.maxHandshakeMessageSize", HANDSHAKE_BYTES);
        System.getProperties().putIfAbsent("jdk.tls.maxCertificateChainLength", CHAIN_LENGTH);
    }

    /**
     * Like {@link #claimProcess}, for a member or proxy. Its TLS uses native ciphers, unless the system property
     * {@code cairn.ciphers} is set.
     */
    public static void claimServerProcess() {
        claimProcess();
        NativeCiphers.configureProcess();
        // Any value counts, so that a misspelt "jdk" does not bypass the providers that the operator requires.
        nativeWanted = System.getProperty("cairn.ciphers") == null;
    }

    static boolean isOwnProcess() {
        return ownProcess;
    }

    /**
     * Lets handshakes receive the certificates that only Go parses, and use the native ciphers. Changing the providers
     * loads all of them, so that waits until a context for TLS is needed.
     */
    public static void beforeHandshakes() {
        installedCiphers();
    }

    /** Returns an equivalent key that signs in native code, or else the key itself. */
    public static PrivateKey accelerated(PrivateKey key) {
        NativeCiphers ciphers = installedCiphers();
        return ciphers == null ? key : ciphers.adopt(key);
    }

    private static @Nullable NativeCiphers installedCiphers() {
        return ownProcess ? Installation.CIPHERS : null;
    }

    /** The first use of this class installs the providers. Other threads wait for that. */
    private static final class Installation {
        static final @Nullable NativeCiphers CIPHERS = install();

        private static @Nullable NativeCiphers install() {
            Security.insertProviderAt(new LenientProvider(), 1);
            if (!nativeWanted) {
                return null;
            }
            try {
                NativeCiphers ciphers = NativeCiphers.load();
                Security.insertProviderAt(ciphers, 1);
                return ciphers;
            } catch (GeneralSecurityException e) {
                LoggerFactory.getLogger(ProcessTls.class)
                        .atWarn()
                        .setMessage("failed to load the native ciphers; TLS uses the slower ones of the JDK")
                        .addKeyValue("error", e.getMessage())
                        .log();
                return null;
            }
        }
    }

    private static final class LenientProvider extends Provider {
        private static final long serialVersionUID = 1;

        LenientProvider() {
            super("Cairn", "1", "Parses the certificates that Go accepts and the runtime refuses");
            putService(
                    new Service(
                            this,
                            "CertificateFactory",
                            "X.509",
                            LenientFactory.class.getName(),
                            List.of("X509"),
                            null) {
                        @Override
                        public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
                            try {
                                return new LenientFactory(CertificateFactory.getInstance("X.509", "SUN"));
                            } catch (GeneralSecurityException e) {
                                throw new NoSuchAlgorithmException("the runtime has no parser of certificates", e);
                            }
                        }
                    });
        }
    }

    /** Leaves everything to the runtime's factory, except for single certificates in memory that it refuses. */
    private static final class LenientFactory extends CertificateFactorySpi {
        private final CertificateFactory runtime;

        LenientFactory(CertificateFactory runtime) {
            this.runtime = runtime;
        }

        @Override
        public Certificate engineGenerateCertificate(InputStream in) throws CertificateException {
            if (!(in instanceof ByteArrayInputStream bytes)) {
                return runtime.generateCertificate(in);
            }
            bytes.mark(0);
            try {
                return runtime.generateCertificate(bytes);
            } catch (CertificateException | IllegalArgumentException refused) {
                bytes.reset();
                return new ParsedCertificate(bytes.readAllBytes());
            }
        }

        @Override
        public Collection<? extends Certificate> engineGenerateCertificates(InputStream in)
                throws CertificateException {
            return runtime.generateCertificates(in);
        }

        @Override
        public CertPath engineGenerateCertPath(InputStream in) throws CertificateException {
            return runtime.generateCertPath(in);
        }

        @Override
        public CertPath engineGenerateCertPath(InputStream in, String encoding) throws CertificateException {
            return runtime.generateCertPath(in, encoding);
        }

        @Override
        public CertPath engineGenerateCertPath(List<? extends Certificate> certificates) throws CertificateException {
            return runtime.generateCertPath(certificates);
        }

        @Override
        public Iterator<String> engineGetCertPathEncodings() {
            return runtime.getCertPathEncodings();
        }

        @Override
        public CRL engineGenerateCRL(InputStream in) throws CRLException {
            return runtime.generateCRL(in);
        }

        @Override
        public Collection<? extends CRL> engineGenerateCRLs(InputStream in) throws CRLException {
            return runtime.generateCRLs(in);
        }
    }
}
