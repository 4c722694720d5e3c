package dev.cairn.crypto;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPrivateKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.pkcs.RSAPublicKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.params.RSAPrivateCrtKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;
import org.bouncycastle.math.ec.FixedPointCombMultiplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads keys in all encodings that etcd supports: private keys as PKCS#8, PKCS#1 (RSA) or SEC 1 (EC), public keys as
 * PKIX, PKCS#1 (RSA) or inside a certificate. The PEM label of a signing key need not match the encoding. Stateless.
 */
public final class PemKeys {
    private static final BigInteger PUBLIC_EXPONENT_UNKNOWN = BigInteger.ZERO;

    /** The types of key, each with etcd's error message for a signing key that is not of this type. */
    public enum Kind {
        RSA("RSA", "invalid key: Key must be a PEM encoded PKCS1 or PKCS8 key", PKCSObjectIdentifiers.rsaEncryption),
        EC("EC", "invalid key: Key must be a PEM encoded EC key", X9ObjectIdentifiers.id_ecPublicKey),
        ED25519(
                "Ed25519",
                "invalid key: Key must be a PEM encoded Ed25519 key",
                new ASN1ObjectIdentifier("1.3.101.112"));

        private final String jdkName;
        private final String expectation;
        private final ASN1ObjectIdentifier oid;

        Kind(String jdkName, String expectation, ASN1ObjectIdentifier oid) {
            this.jdkName = jdkName;
            this.expectation = expectation;
            this.oid = oid;
        }

        /** Returns null for an algorithm of another type. */
        public static @Nullable Kind of(AlgorithmIdentifier algorithm) {
            return Arrays.stream(values())
                    .filter(kind -> kind.oid.equals(algorithm.getAlgorithm()))
                    .findFirst()
                    .orElse(null);
        }

        /** Decodes the encoding of this type that is older than PKCS#8, if there is one: PKCS#1 or SEC 1. */
        PrivateKeyInfo older(byte[] content) throws IOException {
            return switch (this) {
                case RSA ->
                    new PrivateKeyInfo(
                            new AlgorithmIdentifier(oid, DERNull.INSTANCE), RSAPrivateKey.getInstance(content));
                case EC -> {
                    ECPrivateKey key = ECPrivateKey.getInstance(content);
                    yield new PrivateKeyInfo(new AlgorithmIdentifier(oid, key.getParametersObject()), key);
                }
                case ED25519 -> PrivateKeyInfo.getInstance(content);
            };
        }

        public PrivateKey privateKey(PrivateKeyInfo info) throws IOException, GeneralSecurityException {
            if (this == RSA) {
                RSAPrivateKey key = RSAPrivateKey.getInstance(info.parsePrivateKey());
                if (key.getVersion().signum() != 0) {
                    // The runtime reads no key with more than two primes, but can sign without knowing them.
                    return KeyFactory.getInstance(jdkName)
                            .generatePrivate(new RSAPrivateKeySpec(key.getModulus(), key.getPrivateExponent()));
                }
            }
            return KeyFactory.getInstance(jdkName).generatePrivate(new PKCS8EncodedKeySpec(info.getEncoded()));
        }

        private PublicKey publicKey(SubjectPublicKeyInfo info) throws IOException, GeneralSecurityException {
            return KeyFactory.getInstance(jdkName).generatePublic(new X509EncodedKeySpec(info.getEncoded()));
        }

        private void check(AlgorithmIdentifier algorithm) throws GeneralSecurityException {
            if (!algorithm.getAlgorithm().equals(oid)) {
                throw new GeneralSecurityException("unexpected key algorithm: " + algorithm.getAlgorithm());
            }
        }
    }

    /** A private key and its public key. */
    public record Pair(PrivateKey privateKey, PublicKey publicKey) {}

    /** The text contains no key of the required type. */
    public static final class UnreadableKeyException extends Exception {
        private static final long serialVersionUID = 1L;

        UnreadableKeyException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    private PemKeys() {}

    /**
     * Decodes PKCS#8, PKCS#1 or SEC 1, which differ in their second field. The library may throw unchecked exceptions.
     */
    public static PrivateKeyInfo inAnyEncoding(byte[] der) throws IOException {
        ASN1Encodable second = ASN1Sequence.getInstance(der).getObjectAt(1);
        if (second instanceof ASN1Sequence) {
            return PrivateKeyInfo.getInstance(der);
        }
        return (second instanceof ASN1Integer ? Kind.RSA : Kind.EC).older(der);
    }

    /** Reads a private key and derives its public key. */
    public static Pair privateKey(Kind kind, byte[] pem) throws UnreadableKeyException {
        try {
            PrivateKeyInfo info = privateInfo(kind, content(kind, pem, "PRIVATE KEY"));
            SubjectPublicKeyInfo publicInfo =
                    SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(publicOf(PrivateKeyFactory.createKey(info)));
            return new Pair(kind.privateKey(info), kind.publicKey(publicInfo));
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            // The library throws many kinds of exception for damaged keys.
            throw new UnreadableKeyException(kind.expectation, e);
        }
    }

    public static PublicKey publicKey(Kind kind, byte[] pem) throws UnreadableKeyException {
        try {
            byte[] content = content(kind, pem, "PUBLIC KEY", "CERTIFICATE");
            try {
                return kind.publicKey(publicInfo(kind, content));
            } catch (IOException | GeneralSecurityException | RuntimeException e) {
                PublicKey key = CertificateFactory.getInstance("X.509")
                        .generateCertificate(new ByteArrayInputStream(content))
                        .getPublicKey();
                if (!SubjectPublicKeyInfo.getInstance(key.getEncoded())
                        .getAlgorithm()
                        .getAlgorithm()
                        .equals(kind.oid)) {
                    throw new GeneralSecurityException("unexpected key algorithm in certificate", e);
                }
                return key;
            }
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            throw new UnreadableKeyException(kind.expectation, e);
        }
    }

    /** The first block whose label ends with one of the names; otherwise the first block. */
    private static byte[] content(Kind kind, byte[] pem, String... names) throws IOException, UnreadableKeyException {
        try {
            List<PemBlock> blocks = PemBlock.in(pem, damage -> {});
            PemBlock chosen = blocks.stream()
                    .filter(block -> Arrays.stream(names).anyMatch(block.type()::endsWith))
                    .findFirst()
                    .orElse(blocks.isEmpty() ? null : blocks.getFirst());
            if (chosen == null) {
                throw new UnreadableKeyException(kind.expectation, new IOException("no PEM block in ASCII"));
            }
            if (chosen.isEncrypted()) {
                throw new UnreadableKeyException(
                        kind.expectation,
                        new IOException("the private key is encrypted; encrypted keys are not supported"));
            }
            return chosen.content();
        } catch (PemBlock.MalformedPemException e) {
            throw new UnreadableKeyException(kind.expectation, e);
        }
    }

    private static PrivateKeyInfo privateInfo(Kind kind, byte[] content) throws IOException, GeneralSecurityException {
        PrivateKeyInfo info;
        try {
            info = PrivateKeyInfo.getInstance(content);
        } catch (RuntimeException e) {
            info = kind.older(content);
        }
        kind.check(info.getPrivateKeyAlgorithm());
        return info;
    }

    private static SubjectPublicKeyInfo publicInfo(Kind kind, byte[] content)
            throws IOException, GeneralSecurityException {
        SubjectPublicKeyInfo info;
        try {
            info = SubjectPublicKeyInfo.getInstance(content);
        } catch (RuntimeException e) {
            if (kind != Kind.RSA) {
                throw e;
            }
            info = new SubjectPublicKeyInfo(
                    new AlgorithmIdentifier(kind.oid, DERNull.INSTANCE), RSAPublicKey.getInstance(content));
        }
        kind.check(info.getAlgorithm());
        return info;
    }

    private static AsymmetricKeyParameter publicOf(AsymmetricKeyParameter key) throws GeneralSecurityException {
        if (key instanceof RSAPrivateCrtKeyParameters rsa
                && !rsa.getPublicExponent().equals(PUBLIC_EXPONENT_UNKNOWN)) {
            return new RSAKeyParameters(false, rsa.getModulus(), rsa.getPublicExponent());
        }
        if (key instanceof ECPrivateKeyParameters ec) {
            return new ECPublicKeyParameters(
                    new FixedPointCombMultiplier().multiply(ec.getParameters().getG(), ec.getD()), ec.getParameters());
        }
        if (key instanceof Ed25519PrivateKeyParameters ed25519) {
            return ed25519.generatePublicKey();
        }
        throw new GeneralSecurityException("cannot derive the public key from " + key.getClass());
    }
}
