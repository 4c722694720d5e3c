package dev.cairn.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GatewayEndpointsTest {
    @Test
    void shouldDropSchemes() {
        assertThat(GatewayCommand.withoutScheme("https://host:1/path")).isEqualTo("host:1");
        assertThat(GatewayCommand.withoutScheme("host:1")).isEqualTo("host:1");
        assertThat(GatewayCommand.withoutScheme("http://")).isEqualTo("http://");
    }
}
