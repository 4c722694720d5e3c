package dev.cairn.crypto;

import static org.assertj.core.api.Assertions.assertThat;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import com.google.common.primitives.Bytes;
import dev.cairn.testing.tls.KeyFiles;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: the native ciphers accept and refuse the same ECDSA keys and signatures as the JDK, with the same exceptions.
 * Method: both check valid signatures, and variants with wrong numbers, encodings and keys.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@DisabledIfSystemProperty(named = "java.runtime.name", matches = "Java\\(TM\\).*")
class NativeEcdsaTest {
    private static final String SHA256 = "SHA256withECDSA";
    private static final byte[] MESSAGE = {1, 2, 3};
    private static final Provider JDK = Security.getProvider("SunEC");
    private static final Provider LIBRARY = AmazonCorrettoCryptoProvider.INSTANCE;

    private final NativeCiphers ciphers;

    NativeEcdsaTest() throws GeneralSecurityException {
        ciphers = NativeCiphers.load();
    }

    private static byte[] sign(Provider provider, String algorithm, KeyPair pair) throws GeneralSecurityException {
        Signature signer = Signature.getInstance(algorithm, provider);
        signer.initSign(pair.getPrivate());
        signer.update(MESSAGE);
        return signer.sign();
    }

    private static String verdict(Provider provider, String algorithm, PublicKey key, byte[] signature) {
        try {
            Signature verifier = Signature.getInstance(algorithm, provider);
            verifier.initVerify(key);
            verifier.update(MESSAGE);
            return String.valueOf(verifier.verify(signature));
        } catch (GeneralSecurityException e) {
            return e.toString();
        }
    }

    private boolean isAcceptedByBoth(String algorithm, PublicKey key, byte[] signature) {
        String verdict = verdict(ciphers, algorithm, key, signature);
        assertThat(verdict)
                .as("%s with %s", Arrays.toString(signature), key)
                .isEqualTo(verdict(JDK, algorithm, key, signature));
        return verdict.equals("true");
    }

    private static byte[] element(int tag, byte[]... parts) {
        byte[] content = Bytes.concat(parts);
        byte[] form = content.length < 0x80 ? new byte[0] : new byte[] {(byte) 0x81};
        return Bytes.concat(new byte[] {(byte) tag}, form, new byte[] {(byte) content.length}, content);
    }

    private static byte[] integer(BigInteger value) {
        return element(Der.INTEGER, value.toByteArray());
    }

    private static byte[] encode(BigInteger r, BigInteger s) {
        return element(Der.SEQUENCE, integer(r), integer(s));
    }

    @ParameterizedTest
    @CsvSource({
        "secp256r1, SHA256withECDSA",
        "secp256r1, SHA512withECDSA",
        "secp384r1, SHA384withECDSA",
        "secp521r1, SHA256withECDSA",
        "secp521r1, SHA512withECDSA"
    })
    void shouldJudgeSignaturesAsTheJdkDoes(String curve, String algorithm) throws Exception {
        KeyPair pair = KeyFiles.ec(curve);
        ECPublicKey key = (ECPublicKey) pair.getPublic();
        BigInteger order = key.getParams().getOrder();
        byte[] valid = sign(JDK, algorithm, pair);
        Der numbers = new Der(valid).next(Der.SEQUENCE);
        byte[] content = numbers.content();
        BigInteger r = numbers.next().integer();
        BigInteger s = numbers.next().integer();
        assertThat(isAcceptedByBoth(algorithm, key, valid)).isTrue();
        assertThat(isAcceptedByBoth(algorithm, key, encode(r, order.subtract(s))))
                .isTrue();

        List<byte[]> variants = new ArrayList<>(List.of(
                new byte[0],
                sign(JDK, algorithm, KeyFiles.ec(curve)),
                encode(s, r),
                encode(r.add(order), s),
                encode(r, s.add(order)),
                encode(r, s.negate()),
                Arrays.copyOf(valid, valid.length - 1),
                Arrays.copyOf(valid, valid.length + 1),
                element(Der.SEQUENCE, content, integer(s)),
                element(Der.SEQUENCE, element(Der.INTEGER, new byte[1], r.toByteArray()), integer(s)),
                // An indefinite length, and one that is not minimal.
                Bytes.concat(new byte[] {Der.SEQUENCE, (byte) 0x80}, content, new byte[2]),
                Bytes.concat(new byte[] {Der.SEQUENCE, (byte) 0x82, 0, (byte) content.length}, content)));
        for (BigInteger edge : List.of(BigInteger.ZERO, BigInteger.ONE, order)) {
            variants.addAll(List.of(encode(edge, s), encode(r, edge), encode(edge, edge)));
        }
        for (int i = 0; i < valid.length; i += i < 8 ? 1 : 13) {
            byte[] changed = valid.clone();
            changed[i] ^= 1;
            variants.add(changed);
        }
        // Newer JDKs may be stricter about an encoding, so only the equality is required.
        variants.forEach(signature -> isAcceptedByBoth(algorithm, key, signature));
        assertThat(isAcceptedByBoth(algorithm, key, encode(BigInteger.ZERO, BigInteger.ZERO)))
                .isFalse();
    }

    /** The JDK reads such a number as positive. */
    @Test
    void shouldLeaveANumberWithoutItsSignByteToTheJdk() throws Exception {
        KeyPair pair = KeyFiles.ec("secp256r1");
        ECPublicKey key = (ECPublicKey) pair.getPublic();
        Der numbers = new Der(sign(JDK, SHA256, pair)).next(Der.SEQUENCE);
        BigInteger r = numbers.next().integer();
        BigInteger s = numbers.next().integer();
        byte[] high = s.max(key.getParams().getOrder().subtract(s)).toByteArray();
        byte[] signature =
                element(Der.SEQUENCE, integer(r), element(Der.INTEGER, Arrays.copyOfRange(high, 1, high.length)));
        assertThat(verdict(LIBRARY, SHA256, key, signature)).isNotEqualTo("true");
        assertThat(isAcceptedByBoth(SHA256, key, signature)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"secp256r1", "secp384r1", "secp521r1"})
    void shouldRefuseAPointOffTheCurve(String curve) throws Exception {
        KeyPair pair = KeyFiles.ec(curve);
        ECPublicKey key = (ECPublicKey) pair.getPublic();
        byte[] signature = sign(JDK, SHA256, pair);
        ECPoint beside =
                new ECPoint(key.getW().getAffineX(), key.getW().getAffineY().flipBit(0));
        for (ECPoint point : List.of(beside, new ECPoint(BigInteger.ZERO, BigInteger.ZERO))) {
            PublicKey invalid =
                    KeyFactory.getInstance("EC", JDK).generatePublic(new ECPublicKeySpec(point, key.getParams()));
            assertThat(isAcceptedByBoth(SHA256, invalid, signature)).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"secp224r1", "secp256k1"})
    void shouldRefuseACurveThatOnlyTheLibraryHas(String curve) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", LIBRARY);
        generator.initialize(new ECGenParameterSpec(curve));
        KeyPair pair = generator.generateKeyPair();
        PublicKey key = KeyFactory.getInstance("EC", JDK)
                .generatePublic(new X509EncodedKeySpec(pair.getPublic().getEncoded()));
        byte[] signature = sign(LIBRARY, SHA256, pair);
        assertThat(verdict(LIBRARY, SHA256, key, signature)).isEqualTo("true");
        assertThat(isAcceptedByBoth(SHA256, key, signature)).isFalse();
    }

    /** The stand-in for the JDK has another digest, so it confirms nothing. */
    @Test
    void shouldConfirmAValidSignatureWithoutTheJdk() throws Exception {
        KeyPair pair = KeyFiles.ec("secp256r1");
        NativeEcdsa verifier =
                new NativeEcdsa(Signature.getInstance(SHA256, LIBRARY), Signature.getInstance("SHA384withECDSA", JDK));
        verifier.engineInitVerify(pair.getPublic());
        verifier.engineUpdate(MESSAGE, 0, MESSAGE.length);
        assertThat(verifier.engineVerify(sign(JDK, SHA256, pair))).isTrue();
    }

    @Test
    void shouldForgetTheMessageAfterEachVerdict() throws Exception {
        KeyPair pair = KeyFiles.ec("secp256r1");
        byte[] signature = sign(JDK, SHA256, pair);
        Signature verifier = Signature.getInstance(SHA256, ciphers);
        verifier.initVerify(pair.getPublic());
        for (int round = 0; round < 2; round++) {
            verifier.update(MESSAGE);
            assertThat(verifier.verify(signature)).isTrue();
            assertThat(verifier.verify(signature)).isFalse();
        }
    }
}
