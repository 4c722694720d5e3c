package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.tls.Authority;
import dev.cairn.testing.tls.KeyFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: a cluster forms and works with unusual host names that occur in practice, such as those of Docker Compose, and
 * with names that have several addresses of which one is unreachable. Discovery and the proxy reach such names too.
 * Method: a network and a hosts file for this test alone, real clients, and one etcd member among ours.
 */
@Timeout(180)
class UnusualHostNamesTest {
    private static final Duration LIMIT = Duration.ofSeconds(150);

    /** The first address of the third name is unreachable. */
    private static final String HOSTS = """
            127.0.0.1 localhost
            127.0.0.11 etcd_1
            127.0.0.12 etcd-
            127.0.0.99 two.addresses
            127.0.0.13 two.addresses
            """;

    private static final String SCRIPT = """
            set -eu
            ip link set lo up
            mount --bind hosts /etc/hosts
            cluster=m1=SCHEME://etcd_1:2380,m2=SCHEME://etcd-:2380,m3=SCHEME://two.addresses:2380
            pids=
            start() {
                "$3" --name "$1" --data-dir "$1" --initial-cluster "$cluster" \\
                    --listen-peer-urls SCHEME://"$4":2380 --initial-advertise-peer-urls SCHEME://"$2":2380 \\
                    --listen-client-urls SCHEME://"$4":2379 --advertise-client-urls SCHEME://"$2":2379 FLAGS >"$1.log" 2>&1 &
                pids="$pids $!"
            }
            trap 'kill $pids 2>/dev/null' EXIT
            start m1 etcd_1 "$OURS" 127.0.0.11
            start m2 etcd- "$REAL" 127.0.0.12
            start m3 two.addresses "$OURS" 127.0.0.13
            for host in etcd_1 etcd- two.addresses; do
                "$CTL" --endpoints SCHEME://$host:2379 CLIENT --dial-timeout 60s --command-timeout 60s put $host yes
                "$CTL" --endpoints SCHEME://$host:2379 CLIENT get $host --print-value-only
            done
            """;

    /** The proxy trusts the runtime's authorities, in a JVM that is told to cache names for ever. */
    private static final String DIALLING_SCRIPT = """
            set -eu
            ip link set lo up
            mount --bind hosts /etc/hosts
            pids=
            trap 'kill $pids 2>/dev/null' EXIT
            serve() {
                printf '127.0.0.1 localhost\\n%s etcd_1 etcd_1.\\n' "$1" >hosts
                "$REAL" --data-dir service --listen-peer-urls http://127.0.0.1:2390 --cert-file cert --key-file key \\
                    --listen-client-urls https://"$1":2379 --advertise-client-urls https://etcd_1:2379 \\
                    >>service.log 2>&1 &
                service=$!
                pids="$pids $!"
            }
            ctl() { "$CTL" --dial-timeout 60s --command-timeout 60s --endpoints "$@"; }
            serve 127.0.0.11
            ctl https://etcd_1:2379 --cacert ca put /_etcd/registry/t/_config/size 1
            "$OURS" --data-dir m1 --discovery-token t --discovery-endpoints https://etcd_1:2379 --discovery-cacert ca \\
                --discovery-dial-timeout 60s --discovery-request-timeout 60s \\
                --initial-advertise-peer-urls http://127.0.0.1:2380 >m1.log 2>&1 &
            pids="$pids $!"
            trust="-Djavax.net.ssl.trustStore=store -Djavax.net.ssl.trustStorePassword=x"
            CAIRN_JAVA_OPTS="-Dsun.net.inetaddr.ttl=-1 $trust" \\
                "$OURS" grpc-proxy start --listen-addr 127.0.0.1:23790 --endpoints https://etcd_1.:2379 >>m1.log 2>&1 &
            pids="$pids $!"
            ctl 127.0.0.1:2379 put discovered yes
            ctl 127.0.0.1:23790 put proxied yes
            kill -9 $service
            wait $service || true
            serve 127.0.0.21
            for attempt in $(seq 300); do
                ctl 127.0.0.1:23790 put moved yes && break
                sleep 0.2
            done
            """;

    private final Authority authority = new Authority();

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    void shouldFormAndServe(String scheme) throws Exception {
        Authority.write(
                authority.issue(
                        "Ed25519",
                        Authority.Use.ANY,
                        "member",
                        "etcd_1",
                        "etcd-",
                        "two.addresses",
                        "127.0.0.11",
                        "127.0.0.12",
                        "127.0.0.13",
                        "127.0.0.1"),
                directory.resolve("cert"),
                directory.resolve("key"));
        boolean tls = scheme.equals("https");
        String files = " --cert-file cert --key-file key --trusted-ca-file ca --client-cert-auth";
        assertOutput(
                "OK\nyes\n".repeat(3),
                SCRIPT.replace("SCHEME", scheme)
                        .replace("FLAGS", tls ? files + files.replace("--", "--peer-") : "")
                        .replace("CLIENT", tls ? "--cacert ca --cert cert --key key" : ""));
    }

    @Test
    void shouldDialFromDiscoveryAndProxy() throws Exception {
        authority.writeStore(directory.resolve("store"));
        GeneralNames name = new GeneralNames(new GeneralName(GeneralName.dNSName, "etcd_1"));
        Authority.write(
                authority.issue(
                        KeyFiles.ec("secp521r1"),
                        "SHA256withECDSA",
                        List.of(
                                Extension.create(Extension.subjectAlternativeName, false, name),
                                Extension.create(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyEncipherment)))),
                directory.resolve("cert"),
                directory.resolve("key"));
        assertOutput("OK\n".repeat(4), DIALLING_SCRIPT);
    }

    private void assertOutput(String expected, String script) throws IOException {
        List<String> alone = List.of("unshare", "--mount", "--net");
        assumeTrue(
                Command.run(List.of(alone.get(0), alone.get(1), alone.get(2), "ip", "link"), Duration.ofSeconds(10))
                                .exit()
                        == 0,
                "a network of one's own needs Linux and root");
        authority.write(directory.resolve("ca"));
        Files.writeString(directory.resolve("hosts"), HOSTS);
        Files.writeString(directory.resolve("script"), script);
        Command.Result result = Command.start(
                        List.of(alone.get(0), alone.get(1), alone.get(2), "sh", "script"),
                        Map.of(
                                "OURS", Programs.ours().toString(),
                                "REAL", Programs.real("etcd").toString(),
                                "CTL", Programs.real("etcdctl").toString(),
                                "CAIRN_PROFILE", "small"),
                        directory)
                .input("")
                .await(LIMIT);
        assertThat(result.out())
                .as("%s\n%s", result, Files.readString(directory.resolve("m1.log")))
                .isEqualTo(expected);
    }
}
