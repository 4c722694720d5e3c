package dev.cairn.crypto;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import org.bouncycastle.asn1.sec.SECNamedCurves;
import org.bouncycastle.crypto.params.ECDomainParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.signers.ECDSASigner;

/** The public key of a certificate, and the signatures that Go accepts from it. Immutable. */
final class SubjectKey {
    private static final String RSA = "1.2.840.113549.1.1.1";
    private static final String EC = "1.2.840.10045.2.1";
    private static final String ED25519 = "1.3.101.112";
    private static final String PSS = "1.2.840.113549.1.1.10";
    private static final String MGF1 = "1.2.840.113549.1.1.8";

    /** ML-DSA-44, -65 and -87. */
    private static final Set<String> ML_DSA =
            Set.of("2.16.840.1.101.3.4.3.17", "2.16.840.1.101.3.4.3.18", "2.16.840.1.101.3.4.3.19");

    /** The runtime lacks this curve. It may sign certificates, but TLS has no use for it. */
    private static final String P224 = "1.3.132.0.33";

    private static final Set<String> TLS_CURVES = Set.of("1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35");
    private static final int RSA_BITS_MIN = 1024;

    /** Larger keys would let a stranger make a handshake expensive. */
    private static final int RSA_BITS_MAX = 8192;

    /** The runtime's names. Those with SHA-1 and MD5 are known only to be refused by name. */
    private static final Map<String, String> SIGNATURES = Map.ofEntries(
            Map.entry("1.2.840.113549.1.1.4", "MD5withRSA"),
            Map.entry("1.2.840.113549.1.1.5", "SHA1withRSA"),
            Map.entry("1.2.840.113549.1.1.11", "SHA256withRSA"),
            Map.entry("1.2.840.113549.1.1.12", "SHA384withRSA"),
            Map.entry("1.2.840.113549.1.1.13", "SHA512withRSA"),
            Map.entry("1.2.840.10045.4.1", "SHA1withECDSA"),
            Map.entry("1.2.840.10045.4.3.2", "SHA256withECDSA"),
            Map.entry("1.2.840.10045.4.3.3", "SHA384withECDSA"),
            Map.entry("1.2.840.10045.4.3.4", "SHA512withECDSA"),
            Map.entry(PSS, "RSASSA-PSS"),
            Map.entry(ED25519, "Ed25519"));

    private static final Map<String, Integer> DIGEST_BITS =
            Map.of("2.16.840.1.101.3.4.2.1", 256, "2.16.840.1.101.3.4.2.2", 384, "2.16.840.1.101.3.4.2.3", 512);

    private final byte[] encoded;
    private final String algorithm;
    private final String curve;
    private final byte[] bits;
    private final int rsaBits;

    /** A key of an unknown algorithm is accepted here, and verifies nothing. */
    SubjectKey(Der info) throws CertificateParsingException {
        encoded = info.encoded();
        Der identifier = info.next(Der.SEQUENCE);
        algorithm = identifier.next(Der.OID).oid();
        bits = info.next(Der.BIT_STRING).bits();
        curve = algorithm.equals(EC) ? identifier.next(Der.OID).oid() : "";
        rsaBits = algorithm.equals(RSA)
                ? new Der(bits).next(Der.SEQUENCE).next(Der.INTEGER).integer().bitLength()
                : 0;
        boolean valid = switch (algorithm) {
            case RSA -> Arrays.equals(identifier.content(), new byte[] {5, 0});
            // Only the uncompressed form of a point begins with 4.
            case EC -> (TLS_CURVES.contains(curve) || curve.equals(P224)) && bits.length > 0 && bits[0] == 4;
            case ED25519 -> !identifier.hasMore() && bits.length == 32;
            default -> true;
        };
        if (!valid) {
            throw new CertificateParsingException("x509: unsupported curve or encoding of the public key");
        }
    }

    static String signatureName(String oid) {
        return SIGNATURES.getOrDefault(oid, oid);
    }

    boolean isSameAs(SubjectKey other) {
        return Arrays.equals(encoded, other.encoded);
    }

    boolean isTooLarge() {
        return rsaBits > RSA_BITS_MAX;
    }

    boolean isMlDsa() {
        return ML_DSA.contains(algorithm);
    }

    /** Whether Go lets the holder of this key sign a handshake. */
    boolean suitsTls() {
        return rsaBits >= RSA_BITS_MIN || TLS_CURVES.contains(curve) || algorithm.equals(ED25519);
    }

    PublicKey publicKey() throws GeneralSecurityException {
        String name = switch (algorithm) {
            case RSA -> "RSA";
            case EC -> "EC";
            default -> algorithm;
        };
        return KeyFactory.getInstance(name).generatePublic(new X509EncodedKeySpec(encoded));
    }

    /** @param identifier the content of the signature's algorithm identifier */
    void verify(Der identifier, byte[] signed, byte[] signature) throws CertificateException {
        String name = signatureName(identifier.next(Der.OID).oid());
        if (name.startsWith("SHA1") || name.startsWith("MD5")) {
            throw new CertificateException("x509: cannot verify signature: insecure algorithm " + name);
        }
        boolean supported = switch (algorithm) {
            case RSA -> rsaBits >= RSA_BITS_MIN && (name.endsWith("withRSA") || name.equals("RSASSA-PSS"));
            case EC -> name.endsWith("withECDSA");
            case ED25519 -> name.equals("Ed25519") && !identifier.hasMore();
            default -> false;
        };
        try {
            if (!supported
                    || !(curve.equals(P224)
                            ? verifyOnP224(name, signed, signature)
                            : verify(name, identifier, signed, signature))) {
                throw new CertificateException(Authorities.UNKNOWN_AUTHORITY);
            }
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new CertificateException(Authorities.UNKNOWN_AUTHORITY, e);
        }
    }

    private boolean verify(String name, Der parameters, byte[] signed, byte[] signature)
            throws GeneralSecurityException {
        Signature verifier = Signature.getInstance(name);
        // The key comes before the parameters, so that it selects the provider.
        verifier.initVerify(publicKey());
        if (name.equals("RSASSA-PSS")) {
            verifier.setParameter(pss(parameters.next(Der.SEQUENCE)));
        }
        verifier.update(signed);
        return verifier.verify(signature);
    }

    /** Go knows three sets of parameters: one digest throughout, and a salt of its length. */
    private static PSSParameterSpec pss(Der fields) throws CertificateParsingException {
        String digest =
                fields.next(Der.CONSTRUCTED).next(Der.SEQUENCE).next(Der.OID).oid();
        Der mask = fields.next(Der.CONSTRUCTED + 1).next(Der.SEQUENCE);
        int digestBits = DIGEST_BITS.getOrDefault(digest, 0);
        if (digestBits == 0
                || !mask.next(Der.OID).oid().equals(MGF1)
                || !mask.next(Der.SEQUENCE).next(Der.OID).oid().equals(digest)
                || fields.next(Der.CONSTRUCTED + 2).next(Der.INTEGER).number() != digestBits / Byte.SIZE
                || (fields.hasMore()
                        && fields.next(Der.CONSTRUCTED + 3).next(Der.INTEGER).number() != 1)) {
            throw Der.malformed("parameters of RSASSA-PSS");
        }
        String name = "SHA-" + digestBits;
        return new PSSParameterSpec(name, "MGF1", new MGF1ParameterSpec(name), digestBits / Byte.SIZE, 1);
    }

    private boolean verifyOnP224(String name, byte[] signed, byte[] signature) throws GeneralSecurityException {
        ECDomainParameters domain = new ECDomainParameters(SECNamedCurves.getByName("secp224r1"));
        ECDSASigner verifier = new ECDSASigner();
        verifier.init(false, new ECPublicKeyParameters(domain.getCurve().decodePoint(bits), domain));
        Der pair = new Der(signature).next(Der.SEQUENCE);
        return verifier.verifySignature(
                MessageDigest.getInstance("SHA-" + name.substring(3, 6)).digest(signed),
                pair.next(Der.INTEGER).integer(),
                pair.next(Der.INTEGER).integer());
    }
}
