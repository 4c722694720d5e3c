package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.junit5.EtcdTest;
import java.io.File;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs each example as a process. */
@EtcdTest
@Timeout(60)
class ProgramsTest {
    private static String output(EmbeddedEtcd etcd, String... command) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("ETCDCTL_ENDPOINTS", etcd.clientUri().getAuthority());
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    @ParameterizedTest
    @CsvSource({
        "ServiceRegistry, after its end: []",
        "Subscription, currency=EUR",
        "LoadBalancer, request 3 to shop-2:8080",
        "Barrier, continue together",
        "LockAndQueue, order-1 booked: true",
        "LeaderElection, leader: node-2"
    })
    void shouldRunInJava(String program, String expected, EmbeddedEtcd etcd) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();

        assertThat(output(
                        etcd,
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        "example." + program))
                .contains(expected);
    }

    @ParameterizedTest
    @CsvSource({"lock, counter: 5", "election, leader: node-2"})
    void shouldRunWithEtcdctl(String script, String expected, EmbeddedEtcd etcd) throws Exception {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(File.pathSeparator))
                        .anyMatch(directory -> new File(directory, "etcdctl").canExecute()),
                "etcdctl is not on the PATH");
        assumeTrue(new File("../etcdctl").isDirectory(), "this project was copied without the scripts beside it");

        assertThat(output(etcd, "../etcdctl/" + script)).contains(expected);
    }
}
