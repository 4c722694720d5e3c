package dev.cairn.crypto;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.testing.tls.Authority;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RevokedSerialsTest {
    @TempDir
    Path directory;

    @Test
    void shouldReadAllListsOfAFileOrRefuseIt() throws Exception {
        Authority authority = new Authority();
        Authority.Issued revoked = authority.client("alice");
        authority.writeRevocations(directory.resolve("crl"), revoked);
        byte[] der = Files.readAllBytes(directory.resolve("crl"));
        String text = Authority.pem("X509 CRL", der);
        byte[] pem = text.getBytes(StandardCharsets.US_ASCII);
        X509Certificate[] chain = {revoked.certificate()};

        for (byte[] file : List.of(joined(der, der), joined(pem, pem), joined(der, new byte[] {'\n'}))) {
            RevokedSerials serials = RevokedSerials.in(file);
            assertThatThrownBy(() -> serials.check(chain)).hasMessageEndingWith("revoked");
        }
        for (byte[] file :
                List.of(joined(der, pem), joined(pem, der), joined(pem, text.getBytes(StandardCharsets.UTF_16)))) {
            assertThatThrownBy(() -> RevokedSerials.in(file)).hasMessageContaining("only DER, or only PEM");
        }
    }

    private static byte[] joined(byte[] first, byte[] second) {
        ByteArrayOutputStream both = new ByteArrayOutputStream();
        both.writeBytes(first);
        both.writeBytes(second);
        return both.toByteArray();
    }
}
