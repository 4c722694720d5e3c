package dev.cairn.remote;

import dev.cairn.crypto.PemBlock;
import dev.cairn.crypto.PemKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the TLS context of each new connection from the present content of PEM files. While the files cannot be used,
 * for instance because only one of a pair has been replaced yet, the last good context stays in use. Thread-safe;
 * blocks.
 */
public final class PemFiles implements Supplier<SSLContext> {
    private static final Logger LOG = LoggerFactory.getLogger(PemFiles.class);
    private static final int FILE_BYTES_MAX = 16 << 20;
    private static final char[] NO_PASSWORD = {};

    /** The files by which a client proves who it is. */
    public record Identity(Path certificate, Path key) {}

    private final @Nullable Path authorities;
    private final @Nullable Identity identity;
    private volatile SSLContext latest;
    private volatile @Nullable X509Certificate certificate;
    private volatile String reported = "";

    /**
     * @param authorities null for those that the JVM trusts
     * @throws IllegalArgumentException if a file cannot be used
     */
    public PemFiles(@Nullable Path authorities, @Nullable Identity identity) {
        this.authorities = authorities;
        this.identity = identity;
        this.latest = load();
    }

    @Override
    public SSLContext get() {
        try {
            latest = load();
            reported = "";
        } catch (IllegalArgumentException e) {
            if (!reported.equals(e.getMessage())) {
                reported = String.valueOf(e.getMessage());
                LOG.warn("failed to reload the TLS files; the previous ones stay in use: {}", reported);
            }
        }
        return latest;
    }

    /** Says so if the client's certificate is not valid today. A member may then end a connection without a reason. */
    Optional<String> invalidDates() {
        X509Certificate own = certificate;
        if (own == null || identity == null) {
            return Optional.empty();
        }
        try {
            own.checkValidity();
            return Optional.empty();
        } catch (CertificateException e) {
            return Optional.of("The certificate in " + identity.certificate() + " is valid only from "
                    + own.getNotBefore().toInstant() + " to "
                    + own.getNotAfter().toInstant() + "; renew it");
        }
    }

    private SSLContext load() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    identity == null ? null : keyManagers(identity),
                    authorities == null ? null : trustManagers(authorities),
                    null);
            return context;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalArgumentException("cannot set up TLS: " + e, e);
        }
    }

    private static TrustManager[] trustManagers(Path file) throws GeneralSecurityException, IOException {
        KeyStore store = emptyStore();
        for (Certificate certificate : certificatesIn(file)) {
            store.setCertificateEntry("authority-" + store.size(), certificate);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }

    private KeyManager[] keyManagers(Identity files) throws GeneralSecurityException, IOException {
        List<Certificate> chain = certificatesIn(files.certificate());
        PrivateKey key = keyIn(files.key());
        if (!belongsTo(key, chain.get(0))) {
            throw bad(files.key(), "the key does not belong to the first certificate of " + files.certificate());
        }
        certificate = (X509Certificate) chain.get(0);
        KeyStore store = emptyStore();
        store.setKeyEntry("client", key, NO_PASSWORD, chain.toArray(Certificate[]::new));
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, NO_PASSWORD);
        return factory.getKeyManagers();
    }

    /** The store stays in memory. Unlike PKCS #12, this type takes a chain in any order, and derives no keys. */
    private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        return store;
    }

    private static boolean belongsTo(PrivateKey key, Certificate certificate) throws GeneralSecurityException {
        if (!key.getAlgorithm().equals(certificate.getPublicKey().getAlgorithm())) {
            return false;
        }
        Signature signature = Signature.getInstance(
                switch (key.getAlgorithm()) {
                    case "RSA" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> key.getAlgorithm();
                });
        signature.initSign(key);
        signature.update((byte) 0);
        byte[] signed = signature.sign();
        signature.initVerify(certificate.getPublicKey());
        signature.update((byte) 0);
        try {
            return signature.verify(signed);
        } catch (SignatureException e) {
            // The two keys differ in their length.
            return false;
        }
    }

    private static List<Certificate> certificatesIn(Path file) {
        List<Certificate> certificates = new ArrayList<>();
        for (PemBlock block : blocksIn(file)) {
            try {
                if (block.isCertificate()) {
                    certificates.add(CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(block.content())));
                }
            } catch (CertificateException e) {
                throw bad(file, "the certificate on line " + block.line() + " is malformed (" + e.getMessage() + ")");
            }
        }
        if (certificates.isEmpty()) {
            throw bad(file, "it has no line \"-----BEGIN CERTIFICATE-----\"; give a certificate in PEM");
        }
        return certificates;
    }

    private static PrivateKey keyIn(Path file) {
        PemBlock block = blocksIn(file).stream()
                .filter(each -> each.type().endsWith("PRIVATE KEY"))
                .findFirst()
                .orElseThrow(() -> bad(file, "it has no line \"-----BEGIN PRIVATE KEY-----\"; give a key in PEM"));
        if (block.isEncrypted()) {
            throw bad(file, "the key is encrypted; decrypt it with \"openssl pkey\", or pass an SSLContext");
        }
        try {
            PrivateKeyInfo key = PemKeys.inAnyEncoding(block.firstElement());
            PemKeys.Kind kind = PemKeys.Kind.of(key.getPrivateKeyAlgorithm());
            if (kind != null) {
                return kind.privateKey(key);
            }
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            // The decoders throw various exceptions for malformed input.
            throw bad(file, "the key on line " + block.line() + " is malformed");
        }
        throw bad(file, "the key's algorithm is not supported; use RSA, ECDSA or Ed25519");
    }

    private static List<PemBlock> blocksIn(Path file) {
        try (InputStream content = Files.newInputStream(file)) {
            byte[] bytes = content.readNBytes(FILE_BYTES_MAX + 1);
            if (bytes.length > FILE_BYTES_MAX) {
                throw bad(file, "it is larger than 16 MiB; give a file in PEM");
            }
            return PemBlock.in(bytes, damage -> LOG.warn("skipped a damaged block of {}: {}", file, damage));
        } catch (NoSuchFileException e) {
            throw bad(file, "the file does not exist");
        } catch (AccessDeniedException e) {
            throw bad(file, "this user may not read the file");
        } catch (IOException | PemBlock.MalformedPemException e) {
            throw bad(file, String.valueOf(e.getMessage()));
        }
    }

    private static IllegalArgumentException bad(Path file, String problem) {
        return new IllegalArgumentException("cannot use " + file + ": " + problem);
    }
}
