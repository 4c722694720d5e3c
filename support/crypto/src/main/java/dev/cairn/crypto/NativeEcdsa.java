package dev.cairn.crypto;

import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.InvalidParameterException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.SignatureSpi;
import org.jspecify.annotations.Nullable;

/**
 * ECDSA that signs in the native library, and verifies there first. The library can only confirm a signature on a curve
 * of TLS. The JDK decides on every key and signature that the library refuses, because it accepts a few more encodings.
 * So the verdict does not depend on whether the library is loaded, and a wrong signature costs both checks.
 *
 * <p>It holds the whole message, which the limit of a handshake message bounds. Confined to one thread.
 */
final class NativeEcdsa extends SignatureSpi {
    private final Signature library;
    private final Signature runtime;
    private final ByteArrayOutputStream message = new ByteArrayOutputStream();
    private @Nullable PublicKey publicKey;

    NativeEcdsa(Signature library, Signature runtime) {
        this.library = library;
        this.runtime = runtime;
    }

    @Override
    protected void engineInitSign(PrivateKey key) throws InvalidKeyException {
        library.initSign(key);
        message.reset();
    }

    @Override
    protected void engineInitVerify(PublicKey key) throws InvalidKeyException {
        runtime.initVerify(key);
        publicKey = key;
        message.reset();
    }

    @Override
    protected void engineUpdate(byte data) {
        message.write(data);
    }

    @Override
    protected void engineUpdate(byte[] data, int offset, int length) {
        message.write(data, offset, length);
    }

    @Override
    protected byte[] engineSign() throws SignatureException {
        library.update(takeMessage());
        return library.sign();
    }

    @Override
    protected boolean engineVerify(byte[] signature) throws SignatureException {
        byte[] signed = takeMessage();
        if (publicKey != null && isConfirmed(publicKey, signed, signature)) {
            return true;
        }
        runtime.update(signed);
        return runtime.verify(signature);
    }

    private byte[] takeMessage() {
        byte[] bytes = message.toByteArray();
        message.reset();
        return bytes;
    }

    private boolean isConfirmed(PublicKey key, byte[] signed, byte[] signature) {
        try {
            // The library knows curves that the JDK refuses.
            if (!new SubjectKey(new Der(key.getEncoded()).next(Der.SEQUENCE)).suitsTls()) {
                return false;
            }
            library.initVerify(key);
            library.update(signed);
            return library.verify(signature);
        } catch (GeneralSecurityException | RuntimeException refused) {
            return false;
        }
    }

    @Override
    @Deprecated
    protected void engineSetParameter(String name, Object value) {
        throw new InvalidParameterException("ECDSA has no parameter " + name);
    }

    @Override
    @Deprecated
    protected Object engineGetParameter(String name) {
        throw new InvalidParameterException("ECDSA has no parameter " + name);
    }
}
