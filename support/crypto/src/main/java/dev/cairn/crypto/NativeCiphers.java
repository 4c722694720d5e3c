package dev.cairn.crypto;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.NoSuchProviderException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import org.jspecify.annotations.Nullable;

/**
 * Offers four parts of the Amazon Corretto Crypto Provider to the JDK's TLS: AES-GCM, the key exchange on the NIST
 * curves, signing with the keys that {@link #adopt} has returned, and the check of ECDSA signatures ({@link
 * NativeEcdsa}). The library parses no certificate, and its rules for keys and encodings refuse nobody. Only the
 * distribution contains the library, which is therefore loaded by name. Thread-safe.
 *
 * <p>The JDK chooses the provider of a {@link Signature} at the first call. Code that uses RSASSA-PSS
 * must set the key before the parameters, or it gets this provider for any key.
 */
final class NativeCiphers extends Provider {
    private static final long serialVersionUID = 1;

    private static final String PACKAGE = "com.amazon.corretto.crypto.provider";
    private static final String AES_GCM = "AES/GCM/NoPadding";
    private static final List<String> RSA = List.of("RSASSA-PSS", "SHA256withRSA", "SHA384withRSA", "SHA512withRSA");
    private static final List<String> ECDSA = List.of("SHA256withECDSA", "SHA384withECDSA", "SHA512withECDSA");

    /** Shorter keys do not suit every digest. The library notices that too late for TLS to choose another one. */
    private static final int RSA_BITS_MIN = 2048;

    private final Provider library;

    private NativeCiphers(Provider library) {
        super("CairnNative", "1", "AES-GCM, and the key exchange and signatures of TLS handshakes in native code");
        this.library = library;
        putService(new Encryption());
        // Go 1.27 offers P-384 to a server without ML-KEM. With the JDK's code, that takes most of a handshake.
        putService(new Borrowed(library.getService("KeyPairGenerator", "EC")));
        putService(new Borrowed(library.getService("KeyAgreement", "ECDH")) {
            @Override
            public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
                return new TlsKeyAgreement(KeyAgreement.getInstance("ECDH", library));
            }
        });
        for (String algorithm : RSA) {
            putService(new Borrowed(library.getService("Signature", algorithm)));
        }
        for (String algorithm : ECDSA) {
            putService(new Ecdsa(algorithm));
        }
    }

    /** Sets the library's system properties, unless the operator has set them. */
    static void configureProcess() {
        // The library is on java.library.path. By default it would be extracted to the temporary directory.
        System.getProperties().putIfAbsent(PACKAGE + ".useExternalLib", "true");
    }

    /** Loads the library and waits for its self-tests. The JVM's list of providers does not change. */
    static NativeCiphers load() throws GeneralSecurityException {
        try {
            Class<?> type = Class.forName(PACKAGE + ".AmazonCorrettoCryptoProvider");
            Provider library = (Provider) type.getField("INSTANCE").get(null);
            type.getMethod("assertHealthy").invoke(library);
            NativeCiphers ciphers = new NativeCiphers(library);
            // This fails on Oracle's JDK, which takes ciphers only from signed jars.
            Cipher.getInstance(AES_GCM, ciphers);
            return ciphers;
        } catch (ReflectiveOperationException | LinkageError | RuntimeException e) {
            throw new GeneralSecurityException(reasonOf(e).toString(), e);
        }
    }

    /** The library attaches the error of the dynamic linker as a suppressed exception. */
    private static Throwable reasonOf(Throwable failure) {
        Throwable[] suppressed = failure.getSuppressed();
        Throwable next = suppressed.length > 0 ? suppressed[0] : failure.getCause();
        return next == null ? failure : reasonOf(next);
    }

    /** Returns a copy of the key that signs in native code, or the key itself if it is of an unusual kind. */
    PrivateKey adopt(PrivateKey key) {
        boolean usual = key instanceof ECPrivateKey
                || (key instanceof RSAPrivateCrtKey rsa && rsa.getModulus().bitLength() >= RSA_BITS_MIN);
        if (!usual) {
            return key;
        }
        try {
            return KeyFactory.getInstance(key.getAlgorithm(), library)
                    .generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded()));
        } catch (GeneralSecurityException | RuntimeException refused) {
            // The library is stricter than the JDK, for instance about the public exponent.
            return key;
        }
    }

    private final class Encryption extends Service {
        Encryption() {
            super(NativeCiphers.this, "Cipher", AES_GCM, RecordCipher.class.getName(), null, null);
        }

        @Override
        public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
            try {
                return new RecordCipher(Cipher.getInstance(AES_GCM, library));
            } catch (GeneralSecurityException e) {
                throw new NoSuchAlgorithmException("the native library has no " + AES_GCM, e);
            }
        }
    }

    private final class Ecdsa extends Borrowed {
        Ecdsa(String algorithm) {
            super(library.getService("Signature", algorithm));
        }

        @Override
        public boolean supportsParameter(Object key) {
            return key instanceof ECPublicKey || super.supportsParameter(key);
        }

        @Override
        public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
            try {
                return new NativeEcdsa(
                        Signature.getInstance(getAlgorithm(), library), Signature.getInstance(getAlgorithm(), "SunEC"));
            } catch (NoSuchProviderException e) {
                throw new NoSuchAlgorithmException("the runtime has no ECDSA of its own", e);
            }
        }
    }

    /** A service of the library, for its own private keys only. */
    private class Borrowed extends Service {
        private final Service original;

        Borrowed(Service original) {
            super(NativeCiphers.this, original.getType(), original.getAlgorithm(), original.getClassName(), null, null);
            this.original = original;
        }

        @Override
        public boolean supportsParameter(Object key) {
            return key instanceof PrivateKey && key.getClass().getPackageName().equals(PACKAGE);
        }

        @Override
        public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
            return original.newInstance(parameter);
        }
    }
}
