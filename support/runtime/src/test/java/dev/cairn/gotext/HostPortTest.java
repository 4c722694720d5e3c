package dev.cairn.gotext;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HostPortTest {
    @Test
    void shouldTakePlacesApart() {
        assertThat(HostPort.parse("host:2379")).isEqualTo(new HostPort("host", "2379"));
        assertThat(HostPort.parse("[::1]:2379")).isEqualTo(new HostPort("::1", "2379"));
        assertThat(HostPort.parse(":2379")).isEqualTo(new HostPort("", "2379"));
        assertThat(HostPort.parse("host")).isNull();
        assertThat(HostPort.parse("::1:2379")).isNull();
    }

    @Test
    void shouldRefuseStrayBracketsOnlyIfStrict() {
        assertThat(HostPort.parse("a]:1")).isEqualTo(new HostPort("a]", "1"));
        assertThat(HostPort.parseStrictly("a]:1")).isNull();
        assertThat(HostPort.parseStrictly("[::1]:1")).isEqualTo(new HostPort("::1", "1"));
    }

    @Test
    void shouldFindHostAndPortInAUrl() {
        assertThat(HostPort.inUrl("http://user:a@b@etcd_1:1/c@d", 7)).isEqualTo("etcd_1:1");
        assertThat(HostPort.inUrl("http://[::1]:1?query", 7)).isEqualTo("[::1]:1");
        assertThat(HostPort.inUrl("http://", 7)).isEmpty();
    }

    @Test
    void shouldReadPortsAsEtcdDoes() {
        assertThat(new HostPort("h", "80").number()).isEqualTo(80);
        assertThat(new HostPort("h", "http").number()).isZero();
        assertThat(new HostPort("h", "99999").number()).isZero();
    }
}
