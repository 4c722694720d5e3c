package dev.cairn.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PeerUrlTest {
    @ParameterizedTest
    @CsvSource({
        "http://etcd_1:2380, etcd_1, 2380, etcd_1:2380",
        "https://etcd-.svc:2380, etcd-.svc, 2380, etcd-.svc:2380",
        "http://127.0.0.1:65535, 127.0.0.1, 65535, 127.0.0.1:65535",
        "http://[::1]:2380, ::1, 2380, [::1]:2380",
        "http://me:secret@a.example:1/, a.example, 1, a.example:1",
        "http://знак.example:80, знак.example, 80, знак.example:80",
    })
    void shouldAcceptAnyHostName(String text, String host, int port, String authority) {
        PeerUrl url = PeerUrl.parse(text);
        assertThat(url.host()).isEqualTo(host);
        assertThat(url.port()).isEqualTo(port);
        assertThat(url.authority()).isEqualTo(authority);
        assertThat(url.tls()).isEqualTo(text.startsWith("https"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "http://a",
                "http://a:",
                "http://:1",
                "http://a:0",
                "http://a:65536",
                "http://a:1x",
                "http://::1:80",
                "http://a b:80",
                "http://",
                "ftp://a:1",
                "a:1",
                "unix://"
            })
    void shouldRefuseInvalidUrls(String text) {
        assertThatThrownBy(() -> PeerUrl.parse(text)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void shouldReadPathsOfSockets() {
        assertThat(PeerUrl.parse("unixs:///run/a").host()).isEqualTo("/run/a");
    }
}
