package consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.EtcdClient;
import dev.cairn.embedded.EmbeddedEtcd;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/** The jar as an application gets it: relocated, without JVM flags, beside jetcd's older libraries. */
@Timeout(120)
class JarTest {
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    private static String locationOf(Class<?> type) throws Exception {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI())
                .toString();
    }

    /** Returns the class path of a project that embedded/check has made from a page, and built before this one. */
    private static String classPathOf(String project) throws Exception {
        Path target = Path.of(System.getProperty("basedir")).resolveSibling(project + "/target");
        return target.resolve("classes") + File.pathSeparator + Files.readString(target.resolve("class-path"));
    }

    private static String java(String... arguments) throws Exception {
        return javaIn(Path.of("."), arguments);
    }

    private static String javaIn(Path directory, String... arguments) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    @Test
    void shouldHoldNothingUnderForeignNames() throws Exception {
        try (JarFile jar = new JarFile(locationOf(EmbeddedEtcd.class))) {
            assertThat(jar.stream()
                            .map(JarEntry::getName)
                            .filter(name -> !name.endsWith("/"))
                            .filter(name -> !name.matches("dev/cairn/(embedded|shaded)/.*"
                                            + "|META-INF/([A-Z]|maven/|services/dev.cairn.shaded).*")
                                    || name.contains("logback")))
                    .isEmpty();
        }
    }

    @Test
    void shouldHoldNothingUnderForeignNamesInTheClient() throws Exception {
        try (JarFile jar = new JarFile(locationOf(EtcdClient.class))) {
            assertThat(jar.stream().map(JarEntry::getName).filter(name -> !name.endsWith("/")))
                    .allMatch(name -> name.matches(
                            "dev/cairn/client/.*|META-INF/([A-Z]|maven/|services/dev.cairn.client.shaded).*"))
                    .noneMatch(name -> name.contains("lmdbjava"));
        }
    }

    @Test
    void shouldHaveTheLicencesOfItsLibrariesAndItsVersion() throws Exception {
        try (JarFile embedded = new JarFile(locationOf(EmbeddedEtcd.class));
                JarFile client = new JarFile(locationOf(EtcdClient.class))) {
            assertThat(embedded.getEntry("META-INF/LICENSES/native/LICENSE")).isNotNull();
            assertThat(client.getEntry("META-INF/LICENSES/protobuf-java/LICENSE"))
                    .isNotNull();
        }
        assertThat(EmbeddedEtcd.class.getPackage().getImplementationVersion()).isNotEmpty();
    }

    @Test
    void shouldRunTheFirstExampleWithTheClientAndSlf4jAlone() throws Exception {
        String path = classPathOf("remote-hello");
        assertThat(path.split(File.pathSeparator))
                .filteredOn(entry -> entry.endsWith(".jar"))
                .hasSize(2);
        try (var etcd = EmbeddedEtcd.start()) {
            assertThat(java("-cp", path, "Hello", etcd.clientUri().getAuthority()))
                    .contains("hello")
                    .doesNotContain("Exception");
            assertThat(etcd.client().get("/greeting")).isPresent();
        }
    }

    @Test
    void shouldRunTheExampleOfTheReadme(@TempDir Path directory) throws Exception {
        String output = javaIn(directory, "-cp", classPathOf("readme-hello"), "Hello");

        assertThat(output.lines()).contains("done");
        assertThat(directory.resolve("a.etcd")).isNotEmptyDirectory();
    }

    @Test
    void shouldFindTheLibrariesForTlsInTheClient(@TempDir Path directory) throws Exception {
        Path certificate =
                Path.of(JarTest.class.getResource("/ssl/cert/etcd0.pem").toURI());
        Path key = certificate.resolveSibling("etcd0-key.pem");
        try (var etcd = EmbeddedEtcd.builder().option("auto-tls", "true").start();
                var client = EtcdClient.builder()
                        .endpoints(List.of(etcd.clientUri()))
                        .trustedCertificates(Files.writeString(
                                directory.resolve("ca.pem"), etcd.member(0).selfSignedCertificate()))
                        .certificate(certificate, key)
                        .connect()) {
            assertThat(client.put("/key", "")).isPositive();
        }
    }

    @Test
    void shouldRunAsAModuleWithSlf4jAloneAndLetTheJvmEnd() throws Exception {
        String modules = String.join(
                File.pathSeparator,
                locationOf(EmbeddedEtcd.class),
                locationOf(EtcdClient.class),
                locationOf(Logger.class));

        assertThat(java(
                        "-p",
                        modules,
                        "--add-modules=dev.cairn.embedded,org.slf4j",
                        "-cp",
                        locationOf(Probe.class),
                        "consumer.Probe",
                        "unclosed"))
                .contains("http://127.0.0.1:");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldLeaveNothingAfterAHundredStarts() throws Exception {
        String withoutNativeLibraries = String.join(
                File.pathSeparator, locationOf(EmbeddedEtcd.class), locationOf(Logger.class), locationOf(Probe.class));
        // The limit holds for buffers outside the heap too.
        String output = java("-Xmx64m", "-cp", withoutNativeLibraries, "consumer.Probe", "leaks");

        System.out.print(output);
        assertThat(output)
                .contains("threads: []", "files: 0", "native: false")
                .containsPattern("heap KiB: (-\\d+|\\d{1,3})\\R");
    }

    @Test
    void shouldGetTheHeapBackAfterEachReset() throws Exception {
        assertThat(java("-Xmx512m", "-cp", CLASS_PATH, "consumer.Probe", "resets"))
                .containsPattern("heap MiB: [1-6]?\\d\\R");
    }

    @Test
    void shouldWarnOnlyOfWhatMattersAndTellTheReason() throws Exception {
        String output = java("-cp", CLASS_PATH, "consumer.Probe", "warnings");
        assertThat(output.lines().filter(line -> line.startsWith("WARN")))
                .isNotEmpty()
                .allMatch(line -> line.contains("backup") && line.contains("does not exist"));
    }

    @Test
    void shouldLogUnderOnePrefix() throws Exception {
        String output = java("-cp", CLASS_PATH, "consumer.Probe", "loggers");
        assertThat(output.lines().filter(line -> line.startsWith("logger ")))
                .anyMatch(line -> line.endsWith(".raft"))
                .allMatch(line -> line.startsWith("logger dev.cairn."));
    }

    @Test
    void shouldUseADataDirectoryWithoutTheModuleOfUnsafe(@TempDir Path directory) throws Exception {
        String modules = "--limit-modules=java.se,jdk.management,jdk.net";
        assertThat(java(modules, "-cp", CLASS_PATH, "consumer.Probe", "disk", directory.toString()))
                .contains("HTTP/1.1 200");
    }

    @Test
    void shouldNameTheVersionOfSlf4jThatItNeeds() throws Exception {
        Path old = Path.of(System.getProperty("basedir"), "target", "dependency", "slf4j-api.jar");
        String path = String.join(
                File.pathSeparator, locationOf(EmbeddedEtcd.class), old.toString(), locationOf(Probe.class));
        assertThat(java("-cp", path, "consumer.Probe", "refusal")).contains("slf4j-api 2.0 or later");
    }

    @Test
    void shouldKeepADataDirectoryWithoutJvmFlags(@TempDir Path directory) throws Exception {
        String[] command = {"-cp", CLASS_PATH, "consumer.Probe", "disk", directory.toString()};
        assertThat(java(command)).doesNotContain("QUFB");
        assertThat(java(command)).contains("QUFB");
    }

    @Test
    void shouldFindTheLibrariesOfOptionalFeatures(@TempDir Path directory) throws Exception {
        Path secret = Files.writeString(directory.resolve("secret"), "s".repeat(64));
        try (var collector = EmbeddedEtcd.start();
                var etcd = EmbeddedEtcd.builder()
                        .members(2)
                        .option("peer-auto-tls", "true")
                        .option("bcrypt-cost", "4")
                        .option("auth-token", "jwt,sign-method=HS256,priv-key=" + secret)
                        .option("enable-distributed-tracing", "true")
                        .option(
                                "distributed-tracing-address",
                                collector.clientUri().getAuthority())
                        .start()) {
            Probe.post(etcd, "/v3/auth/user/add", "{\"name\":\"root\",\"password\":\"p\"}");
            Probe.post(etcd, "/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
            Probe.post(etcd, "/v3/auth/enable", "");

            assertThat(Probe.post(etcd, "/v3/auth/authenticate", "{\"name\":\"root\",\"password\":\"p\"}"))
                    .contains("\"token\":\"ey");
            assertThat(Probe.post(etcd, "/metrics", "")).contains("etcd_server_has_leader 1", "cairn_jvm_threads ");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldLeaveNeitherClassLoaderNorLibraryBehind(@TempDir Path directory) throws Exception {
        assertThat(java(
                        "-XX:SoftRefLRUPolicyMSPerMB=0",
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        CLASS_PATH,
                        "consumer.Redeployment"))
                .contains("collected: true", "files: [data]");
    }

    @Test
    void shouldServeAndReportAFailureWhileAnAppenderBlocks(@TempDir Path directory) throws Exception {
        assertThat(java("-cp", CLASS_PATH, "consumer.BadAppender", directory.toString()))
                .contains("the appender blocks", "reported: java.lang.Error: injected");
    }
}
