package dev.cairn.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: a protection that would take effect nowhere refuses the start, and one that takes effect does not. */
class ProtectionsTest {
    /** Capital words in the tables stand for these flags. */
    private static final Map<String, String> SHORT = Map.of(
            "HTTPS",
            "--listen-client-urls=https://127.0.0.1:1 --advertise-client-urls=https://127.0.0.1:1",
            "FILES",
            "--cert-file=c --key-file=k",
            "CA",
            "--trusted-ca-file=ca",
            "METRICS",
            "--listen-metrics-urls=https://127.0.0.1:3",
            "PEER_HTTPS",
            "--listen-peer-urls=https://127.0.0.1:2",
            "PEER_FILES",
            "--peer-cert-file=c --peer-key-file=k",
            "PEER_CA",
            "--peer-trusted-ca-file=ca",
            "PLAIN_OTHERS",
            "--initial-cluster=default=http://localhost:2380,b=http://127.0.0.1:4",
            "OTHERS",
            "--initial-cluster=default=http://localhost:2380,b=https://127.0.0.1:4");

    private static final String SECURED = """
            listen-client-urls: https://127.0.0.1:1
            client-transport-security: {cert-file: c, key-file: k, trusted-ca-file: ca, client-cert-auth: true}
            """;

    @TempDir
    Path directory;

    /** @param words flags, variables, and the keys of {@link #SHORT} */
    private static Outcome read(String words, String... more) {
        List<String> arguments = new ArrayList<>(List.of(more));
        Map<String, String> variables = new HashMap<>();
        for (String word : words.split(" ", -1)) {
            if (word.startsWith("ETCD_")) {
                variables.put(word.substring(0, word.indexOf('=')), word.substring(word.indexOf('=') + 1));
            } else if (!word.isEmpty()) {
                arguments.addAll(List.of(SHORT.getOrDefault(word, word).split(" ", -1)));
            }
        }
        return CommandLine.read(arguments, variables);
    }

    /** @param yaml a semicolon stands for the end of a line */
    private Outcome readFile(String yaml, String beside) throws IOException {
        Path file = Files.writeString(directory.resolve("etcd.yml"), yaml.replace(';', '\n'));
        return read(beside, "--config-file=" + file);
    }

    private static String refusal(Outcome outcome) {
        assertThat(outcome).isInstanceOf(Outcome.Exit.class);
        Outcome.Exit exit = (Outcome.Exit) outcome;
        assertThat(exit.status()).isOne();
        return exit.notices()
                .get(exit.notices().size() - 1)
                .fields()
                .get(0)
                .value()
                .toString();
    }

    private static ServerConfig started(Outcome outcome) {
        assertThat(outcome).as("%s", outcome).isInstanceOf(Outcome.Start.class);
        return ((Outcome.Start) outcome).config();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            FILES CA --client-cert-auth | --client-cert-auth, --trusted-ca-file, --cert-file, --key-file would | https://
            ETCD_CLIENT_CERT_AUTH=true | --client-cert-auth would | --listen-client-urls
            FILES | --cert-file | https://
            --auto-tls | --auto-tls | https://
            FILES CA METRICS --client-cert-auth | --client-cert-auth would | https://
            HTTPS FILES --client-cert-auth | all public CAs | --trusted-ca-file
            HTTPS FILES --client-crl-file=l | --client-crl-file | --trusted-ca-file
            HTTPS FILES --client-cert-allowed-hostname=h | --client-cert-allowed-hostname | --trusted-ca-file
            HTTPS FILES CA --client-cert-allowed-hostname= | is empty | list the allowed names
            HTTPS --auto-tls CA --client-cert-auth | --client-cert-auth, --trusted-ca-file would | --cert-file
            PLAIN_OTHERS PEER_FILES PEER_CA | --peer-trusted-ca-file | --listen-peer-urls
            --discovery-srv=example.test PEER_FILES | --peer-cert-file | --listen-peer-urls
            PEER_FILES PEER_CA --peer-client-cert-auth | --peer-client-cert-auth would | https://
            PLAIN_OTHERS --peer-auto-tls | --peer-auto-tls | https://
            OTHERS PEER_FILES PEER_CA --peer-client-cert-auth | --peer-client-cert-auth would | https://
            OTHERS PEER_FILES PEER_CA --peer-crl-file=l | --peer-crl-file would | https://
            PEER_HTTPS PEER_FILES --peer-client-cert-auth | all public CAs | --peer-trusted-ca-file
            PEER_HTTPS PEER_FILES --peer-cert-allowed-cn=n | --peer-cert-allowed-cn | --peer-trusted-ca-file
            PEER_HTTPS PEER_FILES PEER_CA --peer-cert-allowed-cn= | --peer-cert-allowed-cn is empty | list
            PEER_HTTPS --peer-auto-tls --peer-cert-allowed-hostname=h | --peer-cert-allowed-hostname | --peer-cert-file
            """)
    void shouldRefuseTlsOptionsThatProtectNothing(String words, String cause, String mend) {
        assertThat(refusal(read(words))).contains(cause, mend);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "HTTPS FILES",
                "HTTPS --auto-tls PEER_HTTPS --peer-auto-tls",
                "HTTPS FILES CA --client-cert-auth PEER_HTTPS PEER_FILES PEER_CA --peer-client-cert-auth",
                "HTTPS FILES CA --client-cert-auth --auto-tls",
                "HTTPS FILES CA --client-crl-file=l --client-cert-allowed-hostname=h",
                "HTTPS --listen-client-urls=http://127.0.0.1:5,https://127.0.0.1:1 FILES CA --client-cert-auth",
                "HTTPS --listen-client-urls=unixs://socket:1 FILES CA --client-cert-auth",
                "--listen-client-http-urls=https://127.0.0.1:1 FILES CA --client-cert-auth",
                "METRICS FILES CA",
                "PEER_FILES PEER_CA",
                "HTTPS FILES CA PLAIN_OTHERS PEER_FILES PEER_CA --peer-client-cert-auth=false",
                "OTHERS PEER_FILES PEER_CA",
                "--initial-advertise-peer-urls=https://127.0.0.1:2 PEER_CA",
                "PEER_HTTPS PEER_FILES PEER_CA ETCD_PEER_CERT_ALLOWED_CN=",
                "--client-cert-auth=false --cert-file= --peer-cert-allowed-cn= --auto-tls=false",
                "--tls-min-version=TLS1.3",
            })
    void shouldStartWithTlsOptionsThatTakeEffectOrAskForNothing(String words) {
        started(read(words));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            name: a | ETCD_INITIAL_ROOT_PASSWORD_FILE=p | initial-root-password-file at the top level
            name: a | --peer-client-cert-auth | client-cert-auth under peer-transport-security
            name: a | ETCD_ENABLE_V2=false | ETCD_ENABLE_V2 has no effect
            name: a | ETCD_BACKUP_DIR=b | backup-dir at the top level
            name: a | --audit-log=a | --audit-log has no effect
            console: write | --console=off | console at the top level
            client-transport-security: {client-cert-auth: false} | ETCD_CLIENT_CERT_AUTH=true | ETCD_CLIENT_CERT_AUTH
            client-cert-auth: true | '' | client-cert-auth under client-transport-security
            name: a;peer-cert-allowed-cn: [n] | '' | allowed-cn under peer-transport-security
            name: a;client-crl-file: l | '' | crlfile under clienttlsinfo
            name: a;client-transport-security:;cert-file: c | '' | the key cert-file is unknown
            name: a;client-transport-security.auto-tls: true | '' | auto-tls under client-transport-security
            name: a;peer-transport-securty: {cert-file: c} | '' | cert-file under peer-transport-security
            name: a;peer-transport-security: {peer-cert-file: c} | '' | cert-file under peer-transport-security
            name: a;peer-transport-security: {crl-file: l} | '' | crlfile under peertlsinfo
            name: a;client-transport-security: {client-cert-auht: yes} | '' | client-cert-auht is unknown
            name: a;client-transport-security: {ca-file: c} | '' | trusted-ca-file under client-transport-security
            name: a;peer-transport-security: {trusted-ca: c} | '' | trusted-ca-file under peer-transport-security
            name: a;client-transport-security: {cert-allowed-cn: n} | '' | allowed-cn under client-transport-security
            name: a;socket-options: {audit-log: a} | '' | audit-log at the top level
            name: a;ETCD_AUDIT_LOG: a | '' | audit-log at the top level
            name: a;---;initial-root-password-file: p | '' | in a second document
            name: a;peer-transport-security: {auto-tls: true};peer-transport-security: {} | '' | repeated later
            name: a;data_dir: d | '' | "data-dir: d"
            client-transport-security: {auto-tls: true} | '' | client-transport-security.auto-tls would have no effect
            """)
    void shouldRefuseAProtectionThatTheFileDoesNotProvide(String yaml, String beside, String message)
            throws IOException {
        assertThat(refusal(readFile(yaml, beside))).contains(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            name: a | --name=b ETCD_AUTO_REPAIR=true ETCD_CLIENT_CERT_AUTH=false ETCD_CERT_FILE= ETCD_ENABLE_V2=true
            name: a | ETCD_HOST_WHITELIST=* ETCD_CONSOLE=write ETCD_TLS_MIN_VERSION=TLS1.2
            SECURED | ETCD_CLIENT_CERT_AUTH=true --cert-file=other
            SECURED;client-cert-auth: true;ca-file: c | ''
            peer-transport-security: {cert-file: c, key-file: k, trusted-ca-file: ca, peer-client-cert-auth: true};\
            listen-peer-urls: https://127.0.0.1:2 | ''
            name: a;client-cert-auth: false;cert-file: "";allowed-cn: [];auto-tls: | ''
            name: a;proxy: 'off';log-file: l;debug: true;log-package-levels: x;wal_dir: w;tls_max_version: TLS1.3 | ''
            x: &tls {auto-tls: true};peer-transport-security: *tls;listen-peer-urls: https://127.0.0.1:2 | ''
            """)
    void shouldStartIfNoProtectionIsLost(String yaml, String beside) throws IOException {
        started(readFile(yaml.replace("SECURED", SECURED), beside));
    }

    @Test
    @Timeout(10)
    void shouldVisitASectionOnlyOnce() throws IOException {
        StringBuilder yaml = new StringBuilder("name: a;own: &own {again: *own};a0: &a0 {b: c};");
        for (int i = 1; i < 24; i++) {
            yaml.append("a%d: &a%1$d {x: *a%d, y: *a%2$d};".formatted(i, i - 1));
        }
        started(readFile(yaml.toString(), ""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ;", "# a comment;", "---;", "{}", "name:;data-dir:", "etcd: {name: a}"})
    void shouldRefuseAFileWithoutSettings(String yaml) throws IOException {
        assertThat(refusal(readFile(yaml, ""))).contains("sets no option");
    }

    @Test
    void shouldNotLeaveTheDataOfAVariableBehind() throws IOException {
        Path old = directory.resolve("old");
        Path named = directory.resolve("named");
        String variable = "ETCD_DATA_DIR=" + old;
        String mend = "\"data-dir: " + old + '"';
        assertThat(refusal(readFile("name: a", variable))).contains(mend);
        assertThat(started(readFile("data-dir: " + named, variable)).dataDir()).isEqualTo(named);

        Files.createDirectories(old.resolve("member"));
        assertThat(refusal(readFile("data-dir: " + named, variable))).contains(mend);
        assertThat(refusal(readFile("data-dir: " + named, "--data-dir=" + old))).contains(mend);
        started(readFile("data-dir: " + old, variable));

        // These members have run with their files before. The second has the default directory of its name.
        Files.createDirectories(named.resolve("member"));
        started(readFile("data-dir: " + named, variable));
        Files.createDirectories(directory.resolve("a.etcd/member"));
        started(readFile("name: " + directory.resolve("a"), variable));
    }

    @Test
    void shouldBootstrapNoClusterIfAnySourceForbidsIt() throws IOException {
        String bootstraps = "initial-cluster-state: new";
        assertThat(started(readFile(bootstraps, "")).bootstrapsCluster()).isTrue();
        for (String beside : List.of("ETCD_INITIAL_CLUSTER_STATE=existing", "--initial-cluster-state=existing")) {
            assertThat(started(readFile(bootstraps, beside)).bootstrapsCluster())
                    .isFalse();
        }
        assertThat(started(readFile("initial-cluster-state: existing", "ETCD_INITIAL_CLUSTER_STATE=new"))
                        .bootstrapsCluster())
                .isFalse();
    }
}
