package dev.cairn.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.tls.Certificates;
import dev.cairn.crypto.tls.TlsException;
import dev.cairn.crypto.tls.TlsFile;
import dev.cairn.crypto.tls.TlsPath;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientTlsTest {
    @TempDir
    Path directory;

    private final Authority authority = new Authority("ca");
    private Path certificate = Path.of("");
    private Path key = Path.of("");

    @BeforeEach
    void files() throws IOException {
        certificate = directory.resolve("cert.pem");
        key = directory.resolve("key.pem");
        Authority.write(authority.server("EC", "localhost"), certificate, key);
    }

    private ServerConfig config(String... more) {
        List<String> arguments = new ArrayList<>(List.of(
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=https://127.0.0.1:0",
                "--advertise-client-urls=https://127.0.0.1:0"));
        arguments.addAll(List.of(more));
        Outcome outcome = CommandLine.read(arguments, Map.of());
        assertThat(outcome).as("%s", outcome).isInstanceOf(Outcome.Start.class);
        return ((Outcome.Start) outcome).config();
    }

    private ServerConfig withFiles(String... more) {
        List<String> arguments = new ArrayList<>(List.of("--cert-file=" + certificate, "--key-file=" + key));
        arguments.addAll(List.of(more));
        return config(arguments.toArray(String[]::new));
    }

    @ParameterizedTest
    @ValueSource(strings = {"EC", "RSA", "Ed25519"})
    void shouldReadKeysInEveryForm(String algorithm) throws IOException {
        Authority.Issued issued = authority.server(algorithm, "localhost");
        Authority.write(issued, certificate, key);
        assertThat(ClientTls.of(withFiles())).isNotNull();
        if (!algorithm.equals("Ed25519")) {
            Files.writeString(key, issued.traditionalKeyPem());
            assertThat(Files.readString(key)).contains(algorithm + " PRIVATE KEY");
            assertThat(ClientTls.of(withFiles())).isNotNull();
        }
    }

    @Test
    void shouldReportWhichFileIsWrongAndWhy() throws IOException {
        assertThatThrownBy(() -> ClientTls.of(config("--cert-file=/nowhere/c", "--key-file=" + key)))
                .hasMessage("--cert-file /nowhere/c: no such file or directory");
        assertThatThrownBy(() -> ClientTls.of(config("--cert-file=" + key, "--key-file=" + key)))
                .hasMessage(
                        "--cert-file " + key + " cannot be used: no PEM-encoded certificate found, only PRIVATE KEY");
        assertThatThrownBy(() -> ClientTls.of(config("--cert-file=" + certificate, "--key-file=" + certificate)))
                .hasMessage("--key-file " + certificate
                        + " cannot be used: no PEM-encoded private key found, only CERTIFICATE");
        Path other = directory.resolve("other.pem");
        Authority.write(authority.server("RSA"), directory.resolve("unused.pem"), other);
        assertThatThrownBy(() -> ClientTls.of(config("--cert-file=" + certificate, "--key-file=" + other)))
                .hasMessage("--key-file " + other + " cannot be used: the key does not match the first certificate in "
                        + certificate);
        Files.writeString(other, "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n");
        assertThatThrownBy(() -> ClientTls.of(config("--cert-file=" + certificate, "--key-file=" + other)))
                .hasMessageContaining("encrypted with a password");
        Files.writeString(
                other,
                "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nAAAA\n"
                        + "-----END RSA PRIVATE KEY-----\n");
        assertThatThrownBy(() -> ClientTls.of(config("--cert-file=" + certificate, "--key-file=" + other)))
                .hasMessageContaining("encrypted with a password");
        Files.writeString(
                other,
                Authority.pem(
                        "PRIVATE KEY",
                        new PrivateKeyInfo(
                                        new AlgorithmIdentifier(
                                                X9ObjectIdentifiers.id_ecPublicKey, SECObjectIdentifiers.secp256k1),
                                        new ECPrivateKey(256, BigInteger.TWO))
                                .getEncoded()));
        assertThatThrownBy(() -> ClientTls.of(config("--cert-file=" + certificate, "--key-file=" + other)))
                .hasMessageContaining("unsupported curve secp256k1");
        Files.writeString(other, "-----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY-----\n");
        assertThatThrownBy(() -> ClientTls.of(config("--cert-file=" + certificate, "--key-file=" + other)))
                .hasMessage("--key-file " + other + " cannot be used: the key is malformed");
        Files.writeString(other, "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
        assertThatThrownBy(() -> ClientTls.of(withFiles("--trusted-ca-file=" + other)))
                .hasMessageStartingWith(
                        "--trusted-ca-file " + other + " cannot be used: the certificate on line 1 is malformed");
        Files.writeString(other, "nothing of the kind");
        assertThatThrownBy(
                        () -> ClientTls.of(withFiles("--trusted-ca-file=" + certificate, "--client-crl-file=" + other)))
                .hasMessageStartingWith("--client-crl-file " + other + " cannot be used: invalid revocation list");
    }

    @Test
    void shouldRejectInconsistentOptionsLikeEtcd() {
        assertThatThrownBy(() -> ClientTls.of(config()))
                .hasMessage("TLS key/cert (--cert-file, --key-file) must be provided for client url"
                        + " https://127.0.0.1:0 with HTTPS scheme");
        assertThatThrownBy(() -> ClientTls.of(config("--cert-file=" + certificate)))
                .hasMessage("KeyFile and CertFile must both be present[key: , cert: " + certificate + "]");
        assertThatThrownBy(() -> ClientTls.of(withFiles("--client-cert-file=" + certificate)))
                .hasMessageStartingWith("ClientKeyFile and ClientCertFile must both be present or both absent");
        assertThatThrownBy(() -> ClientTls.of(withFiles("--cipher-suites=TLS_NULL")))
                .hasMessageStartingWith("unexpected TLS cipher suite \"TLS_NULL\"; expected");
        assertThatThrownBy(() -> ClientTls.of(config("--auto-tls", "--self-signed-cert-validity=0")))
                .hasMessage("selfSignedCertValidity is invalid,it should be greater than 0");
        assertThatThrownBy(() -> ClientTls.of(
                        withFiles("--cipher-suites=TLS_ECDHE_RSA_WITH_RC4_128_SHA", "--tls-max-version=TLS1.2")))
                .hasMessageContaining("this Java runtime has none of them enabled");
        assertThat(catching(config("--listen-client-urls=http://127.0.0.1:0"))).isNull();
        assertThatThrownBy(() -> ClientTls.of(
                        config("--listen-client-urls=http://127.0.0.1:0", "--listen-metrics-urls=https://127.0.0.1:0")))
                .hasMessage("client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url");
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://127.0.0.1:1", "unix://socket:1"})
    void shouldRefuseACaForADiscoveryServiceWithoutTls(String plain) throws TlsException {
        String ca = "--discovery-cacert=" + certificate;
        assertThatThrownBy(() -> discoveryTls(plain, ca)).hasMessageContaining("use endpoints with https://");
        assertThat(discoveryTls(plain, "--discovery-cacert=")).isNull();
        assertThat(discoveryTls("https://127.0.0.1:1", ca)).isNotNull();
        assertThat(discoveryTls("127.0.0.1:1", ca)).isNotNull();
    }

    private @org.jspecify.annotations.Nullable Object discoveryTls(String endpoint, String flag) throws TlsException {
        return DiscoveryTls.of(config("--discovery-token=t", "--discovery-endpoints=" + endpoint, flag)
                .discovery()
                .orElseThrow());
    }

    private static @org.jspecify.annotations.Nullable Object catching(ServerConfig config) {
        try {
            return ClientTls.of(config);
        } catch (TlsException e) {
            return e;
        }
    }

    @Test
    void shouldCreateItsOwnCertificateOnce() throws Exception {
        ServerConfig config = config("--auto-tls", "--self-signed-cert-validity=2");
        assertThat(ClientTls.of(config)).isNotNull();
        Path own = directory.resolve("data/fixtures/client/cert.pem");
        byte[] made = Files.readAllBytes(own);
        assertThat(PosixFilePermissions.toString(
                        Files.getPosixFilePermissions(directory.resolve("data/fixtures/client/key.pem"))))
                .isEqualTo("rw-------");
        var decoded =
                Certificates.in(TlsFile.read(TlsPath.of("cert-file", own))).get(0);
        decoded.verify(decoded.getPublicKey());
        assertThat(decoded.getSubjectX500Principal().getName()).isEqualTo("O=etcd");
        assertThat(Objects.requireNonNull(decoded.getSubjectAlternativeNames()).toString())
                .isEqualTo("[[7, 127.0.0.1]]");
        assertThat(java.time.Duration.between(
                                decoded.getNotBefore().toInstant(),
                                decoded.getNotAfter().toInstant())
                        .toDays())
                .isEqualTo(730);
        assertThat(ClientTls.of(config)).isNotNull();
        assertThat(Files.readAllBytes(own)).isEqualTo(made);
    }

    @Test
    void shouldMatchHostNamesAsGo() {
        var certificate = authority
                .client("c", "a.example.com", "*.b.example.com", "10.0.0.1")
                .certificate();
        assertThat(CertificateAddress.isValidFor(certificate, "A.example.COM")).isTrue();
        assertThat(CertificateAddress.isValidFor(certificate, "a.example.com.")).isTrue();
        assertThat(CertificateAddress.isValidFor(certificate, "x.b.example.com"))
                .isTrue();
        assertThat(CertificateAddress.isValidFor(certificate, "10.0.0.1")).isTrue();
        assertThat(CertificateAddress.isValidFor(certificate, "[10.0.0.1]")).isTrue();
        assertThat(CertificateAddress.isValidFor(certificate, "b.example.com")).isFalse();
        assertThat(CertificateAddress.isValidFor(certificate, "x.y.b.example.com"))
                .isFalse();
        assertThat(CertificateAddress.isValidFor(certificate, "10.0.0.2")).isFalse();
        assertThat(CertificateAddress.isValidFor(certificate, "c"))
                .as("the common name")
                .isFalse();
        assertThat(CertificateAddress.isValidFor(certificate, "")).isFalse();
    }
}
