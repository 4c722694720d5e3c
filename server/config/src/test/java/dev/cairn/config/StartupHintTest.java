package dev.cairn.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StartupHintTest {
    @Test
    void shouldBeWantedOnlyWithoutArgumentsAndVariables() {
        assertThat(StartupHint.isWanted(List.of(), Map.of("PATH", "/bin"))).isTrue();
        assertThat(StartupHint.isWanted(List.of("--name=a"), Map.of())).isFalse();
        assertThat(StartupHint.isWanted(List.of(), Map.of("ETCD_NAME", "a"))).isFalse();
    }

    private static ServerConfig config(String... arguments) {
        return ((Outcome.Start) CommandLine.read(List.of(arguments), Map.of())).config();
    }

    @Test
    void shouldNameCairnAndTheConsoleAndWarnOfNothingByDefault() {
        assertThat(StartupHint.of(config())).contains("Cairn", "http://localhost:2379/console/", "etcdctl put");
        assertThat(config().notices()).allMatch(notice -> notice.severity() == ConfigNotice.Severity.INFO);
    }

    @Test
    void shouldWarnOfTheDefaultNameInACluster() {
        assertThat(config("--initial-cluster=default=http://localhost:2380,b=http://localhost:1")
                        .notices())
                .anyMatch(notice -> notice.message().contains("default name"));
    }

    @ParameterizedTest
    @CsvSource({
        "--listen-client-urls=http://0.0.0.0:1, http://localhost:1/console/",
        "--listen-client-urls=http://0.0.0.0:1 --console=read, http://a.example:1/console/",
        "--listen-client-urls=http://[::1]:1, http://[::1]:1/console/",
        "--listen-client-http-urls=http://127.0.0.1:2, http://127.0.0.1:2/console/",
        "--listen-client-urls=http://192.0.2.1:1 --console=write, http://192.0.2.1:1/console/",
        "--listen-client-urls=http://192.0.2.1:1,",
        "--listen-client-urls=unix://socket:1,",
        "--listen-client-urls=https://127.0.0.1:1 --cert-file=c --key-file=k --trusted-ca-file=a,",
        "--enable-grpc-gateway=false,",
        "--console=off,"
    })
    void shouldLogOnlyAnAddressAtWhichTheConsoleIsServed(String flags, @Nullable String url) {
        ServerConfig config = config((flags + " --advertise-client-urls=http://a.example:1").split(" ", -1));
        assertThat(StartupHint.notice(config).fields().stream()
                        .filter(field -> field.key().equals("console"))
                        .map(ConfigNotice.Field::value)
                        .findAny())
                .isEqualTo(Optional.ofNullable(url));
    }
}
