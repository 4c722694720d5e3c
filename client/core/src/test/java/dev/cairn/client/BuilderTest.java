package dev.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.remote.MemberUrl;
import dev.cairn.testing.tls.Authority;
import java.nio.file.Path;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings that are refused before anything is dialled. */
class BuilderTest {
    @ParameterizedTest
    @CsvSource({
        "etcd_1, http://etcd_1:2379",
        "' HTTPS://etcd:1/ ', https://etcd:1",
        "[::1]:65535, http://[::1]:65535",
        "http://[fe80::1%eth0], http://[fe80::1%eth0]:2379"
    })
    void shouldReadAnEndpoint(String text, String url) {
        assertThat(MemberUrl.parse(text, false)).hasToString(url);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"::1", "etcd:0", "etcd:65536", "unix:///run/etcd", "http://etcd/v3", "http://a:secret@etcd"})
    void shouldRefuseAnInvalidEndpointWithoutShowingAPassword(String text) {
        assertThatThrownBy(() -> EtcdClient.connect(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("expected HOST:PORT")
                .hasMessageNotContaining("secret");
    }

    @ParameterizedTest
    @CsvSource({
        "ETCDCTL_USER, anna, ETCDCTL_PASSWORD must be set too",
        "ETCDCTL_CERT, client.crt, ETCDCTL_KEY must be set too",
        "ETCDCTL_COMMAND_TIMEOUT, 5, a positive duration such as 5s",
        "ETCDCTL_INSECURE_TRANSPORT, no, true or false",
        "ETCDCTL_INSECURE_SKIP_TLS_VERIFY, true, set ETCDCTL_CACERT",
        "ETCDCTL_DISCOVERY_SRV, example.invalid, list the members",
        "ETCDCTL_CACERT, missing.crt, cannot use missing.crt: the file does not exist"
    })
    void shouldSayWhatIsWrongWithAVariable(String name, String value, String message) {
        assertThatThrownBy(() -> EtcdClient.builder()
                        .endpoints("127.0.0.1:1")
                        .environment(Map.of(name, value))
                        .connect())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @Test
    void shouldRefuseTlsSettingsThatNoEndpointUses() throws Exception {
        EtcdClientBuilder builder = EtcdClient.builder().sslContext(SSLContext.getDefault());

        assertThatThrownBy(() -> builder.endpoints("http://127.0.0.1:1,http://127.0.0.1:2")
                        .connect()
                        .close())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("https://");
        builder.endpoints("http://127.0.0.1:1,https://127.0.0.1:2").connect().close();
        builder.endpoints("127.0.0.1:1").connect().close();
    }

    @Test
    void shouldNameTheFileThatDoesNotFit(@TempDir Path directory) throws Exception {
        Authority authority = new Authority();
        Path certificate = directory.resolve("client.crt");
        Path key = directory.resolve("client.key");
        authority.client("anna").writeCertificate(certificate);
        authority.client("anna").writeKey(key);
        EtcdClientBuilder builder = EtcdClient.builder().endpoints("127.0.0.1:1");

        assertThatThrownBy(builder.certificate(certificate, key)::connect)
                .hasMessageContaining(key + ": the key does not belong");
        assertThatThrownBy(builder.certificate(key, certificate)::connect)
                .hasMessageContainingAll(key.toString(), "BEGIN CERTIFICATE");
    }
}
