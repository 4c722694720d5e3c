package dev.cairn.crypto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.testing.tls.KeyFiles;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.RSAPrivateKeySpec;
import java.util.List;
import java.util.Random;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the native ciphers with the JDK's, without installing them. */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@DisabledIfSystemProperty(named = "java.runtime.name", matches = "Java\\(TM\\).*")
class NativeCiphersTest {
    private final NativeCiphers ciphers;

    NativeCiphersTest() throws GeneralSecurityException {
        ciphers = NativeCiphers.load();
    }

    private static Cipher cipher(Provider provider, int mode) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", provider);
        cipher.init(mode, new SecretKeySpec(new byte[16], "AES"), new GCMParameterSpec(128, new byte[12]));
        cipher.updateAAD(new byte[] {23, 3, 3});
        return cipher;
    }

    /** Transforms a record in place, after a header, as the JDK's TLS does. */
    private ByteBuffer inPlace(int mode, byte[] record, boolean direct) throws GeneralSecurityException {
        int capacity = 5 + record.length + 16;
        ByteBuffer output = direct ? ByteBuffer.allocateDirect(capacity) : ByteBuffer.allocate(capacity);
        ByteBuffer input = output.put(5, record).position(5).duplicate().limit(5 + record.length);
        int written = cipher(ciphers, mode).doFinal(input, output);
        assertThat(input.remaining()).isZero();
        assertThat(output.position()).isEqualTo(5 + written);
        return output.flip().position(5);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTransformRecordsAsTheJdkDoes(boolean direct) throws Exception {
        for (int length : List.of(0, 1, 16, 4097, 16_385)) {
            byte[] plain = new byte[length];
            new Random(length).nextBytes(plain);
            byte[] sealed =
                    cipher(Security.getProvider("SunJCE"), Cipher.ENCRYPT_MODE).doFinal(plain);
            assertThat(inPlace(Cipher.ENCRYPT_MODE, plain, direct)).isEqualTo(ByteBuffer.wrap(sealed));
            assertThat(inPlace(Cipher.DECRYPT_MODE, sealed, direct)).isEqualTo(ByteBuffer.wrap(plain));
            sealed[0]++;
            assertThatThrownBy(() -> inPlace(Cipher.DECRYPT_MODE, sealed, direct))
                    .isInstanceOf(AEADBadTagException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SHA256withRSA", "SHA256withECDSA"})
    void shouldSignOnlyWithAdoptedKeysAndVerifyOnlyEcdsa(String algorithm) throws Exception {
        KeyPair pair = algorithm.endsWith("RSA") ? KeyFiles.rsa() : KeyFiles.ec("secp256r1");
        PrivateKey adopted = ciphers.adopt(pair.getPrivate());
        Provider.Service service = ciphers.getService("Signature", algorithm);
        assertThat(service.supportsParameter(adopted)).isTrue();
        assertThat(service.supportsParameter(pair.getPrivate())).isFalse();
        assertThat(service.supportsParameter(pair.getPublic())).isEqualTo(algorithm.endsWith("ECDSA"));

        Signature signer = Signature.getInstance(algorithm, ciphers);
        signer.initSign(adopted);
        Signature verifier = Signature.getInstance(algorithm);
        verifier.initVerify(pair.getPublic());
        assertThat(verifier.verify(signer.sign())).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"secp256r1", "secp384r1", "secp521r1"})
    void shouldAgreeOnTheSecretOfTheJdkAndRefuseAPointOffTheCurve(String curve) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", ciphers);
        generator.initialize(new ECGenParameterSpec(curve));
        KeyPair own = generator.generateKeyPair();
        KeyPair peer = KeyFiles.ec(curve);
        KeyAgreement jdk = KeyAgreement.getInstance("ECDH");
        jdk.init(peer.getPrivate());
        jdk.doPhase(own.getPublic(), true);

        KeyAgreement agreement = KeyAgreement.getInstance("ECDH", ciphers);
        agreement.init(own.getPrivate());
        agreement.doPhase(peer.getPublic(), true);
        assertThat(agreement.generateSecret("Generic").getEncoded()).isEqualTo(jdk.generateSecret());

        ECPublicKey valid = (ECPublicKey) peer.getPublic();
        ECPoint beside =
                new ECPoint(valid.getW().getAffineX(), valid.getW().getAffineY().flipBit(0));
        PublicKey invalid = KeyFactory.getInstance("EC").generatePublic(new ECPublicKeySpec(beside, valid.getParams()));
        agreement.init(own.getPrivate());
        assertThatThrownBy(() -> agreement.doPhase(invalid, true)).isInstanceOf(InvalidKeyException.class);
    }

    @Test
    void shouldLeaveUnusualKeysToTheJdk() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(1024);
        RSAPrivateKey small = (RSAPrivateKey) generator.generateKeyPair().getPrivate();
        PrivateKey withoutPrimes = KeyFactory.getInstance("RSA")
                .generatePrivate(new RSAPrivateKeySpec(small.getModulus().pow(3), small.getPrivateExponent()));
        for (PrivateKey key : List.of(small, withoutPrimes, KeyFiles.ed25519().getPrivate())) {
            assertThat(ciphers.adopt(key)).isSameAs(key);
        }
    }
}
