package dev.cairn.crypto.tls;

import dev.cairn.crypto.ParsedCertificate;
import dev.cairn.crypto.ProcessTls;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/** The certificate chain and key that this process presents. Immutable. */
public final class TlsIdentity extends X509ExtendedKeyManager {
    private static final String ALIAS = "own";

    private final X509Certificate[] chain;
    private final PrivateKey key;
    private final String keyType;

    private TlsIdentity(X509Certificate[] chain, PrivateKey key) {
        this.chain = chain;
        this.key = key;
        this.keyType = chain[0].getPublicKey().getAlgorithm();
    }

    public static TlsIdentity of(TlsFile certificateFile, TlsFile keyFile) throws TlsException {
        List<X509Certificate> chain = Certificates.chain(certificateFile);
        if (chain.stream().anyMatch(each -> each instanceof ParsedCertificate parsed && parsed.hasMlDsaKey())) {
            throw certificateFile.bad(Certificates.ML_DSA);
        }
        PrivateKey key = PrivateKeys.in(keyFile);
        if (chain.getFirst() instanceof ParsedCertificate first && !first.hasKeyForTls()) {
            throw certificateFile.bad(
                    "the first certificate has a key that TLS cannot use; use RSA with at least 1024 bits, ECDSA on P-256, P-384 or P-521, or Ed25519");
        }
        // The JDK signs with a key that the native library reads but cannot use.
        for (PrivateKey candidate : List.of(ProcessTls.accelerated(key), key)) {
            if (matches(candidate, chain.getFirst())) {
                return new TlsIdentity(chain.toArray(X509Certificate[]::new), candidate);
            }
        }
        String verb = keyFile.source().isOfApplication() ? "belong to" : "match";
        throw keyFile.bad("the key does not " + verb + " the first certificate in " + certificateFile.path());
    }

    /** The first certificate of the chain. */
    public X509Certificate certificate() {
        return chain[0];
    }

    /** Whether the public key verifies signatures of the private key. */
    private static boolean matches(PrivateKey privateKey, X509Certificate certificate) {
        String algorithm = switch (privateKey.getAlgorithm()) {
            case "RSA" -> "SHA256withRSA";
            case "EC" -> "SHA256withECDSA";
            default -> privateKey.getAlgorithm();
        };
        byte[] probe = {1, 2, 3, 4};
        try {
            Signature signer = Signature.getInstance(algorithm);
            signer.initSign(privateKey);
            signer.update(probe);
            byte[] signed = signer.sign();
            Signature verifier = Signature.getInstance(algorithm);
            verifier.initVerify(certificate.getPublicKey());
            verifier.update(probe);
            return verifier.verify(signed);
        } catch (GeneralSecurityException | RuntimeException e) {
            // The keys have different algorithms, the public one is malformed, or the native library has failed.
            return false;
        }
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        return keyType.equals(this.keyType) ? ALIAS : null;
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return chooseEngineServerAlias(keyType, issuers, null);
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
        return chooseEngineServerAlias(keyType, issuers, null) == null ? null : new String[] {ALIAS};
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return chain.clone();
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return key;
    }

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
        return getServerAliases(keyType, issuers);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
            String[] keyTypes, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        return Arrays.asList(keyTypes).contains(keyType) ? ALIAS : null;
    }

    @Override
    public @Nullable String chooseClientAlias(
            String[] keyTypes, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return chooseEngineClientAlias(keyTypes, issuers, null);
    }
}
