package dev.cairn.crypto;

import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.KeyAgreement;
import javax.crypto.KeyAgreementSpi;
import javax.crypto.SecretKey;
import javax.crypto.ShortBufferException;
import javax.crypto.spec.SecretKeySpec;

/**
 * A key agreement of the native library that gives its secret any name. The TLS of JDK 25 asks for a "Generic" secret,
 * which the library does not know. Confined to one handshake.
 */
final class TlsKeyAgreement extends KeyAgreementSpi {
    private final KeyAgreement library;

    TlsKeyAgreement(KeyAgreement library) {
        this.library = library;
    }

    @Override
    protected void engineInit(Key key, SecureRandom random) throws InvalidKeyException {
        library.init(key, random);
    }

    @Override
    protected void engineInit(Key key, AlgorithmParameterSpec parameters, SecureRandom random)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        library.init(key, parameters, random);
    }

    @Override
    protected Key engineDoPhase(Key key, boolean lastPhase) throws InvalidKeyException {
        return library.doPhase(key, lastPhase);
    }

    @Override
    protected byte[] engineGenerateSecret() {
        return library.generateSecret();
    }

    @Override
    protected int engineGenerateSecret(byte[] secret, int offset) throws ShortBufferException {
        return library.generateSecret(secret, offset);
    }

    @Override
    protected SecretKey engineGenerateSecret(String algorithm) {
        return new SecretKeySpec(library.generateSecret(), algorithm);
    }
}
