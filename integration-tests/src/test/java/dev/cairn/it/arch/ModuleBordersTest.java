package dev.cairn.it.arch;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.cairn.failpoint.FailPoint;
import java.net.URLDecoder;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Which modules may depend on which. Each rule states its reason; a rule that matches no class fails. */
@Tag("smoke")
@Timeout(120)
class ModuleBordersTest {
    /**
     * Each module, with the modules that it may use. It may also use what those may use, and the support modules. A
     * module comes after those that it names, so there is no cycle.
     */
    private static final String LAYERS = """
            raft:
            wal: raft
            peers: raft
            bbolt:
            mvcc:
            lease: mvcc
            watch: mvcc
            auth: mvcc
            serving:
            http2: serving
            config:
            telemetry: config
            transport: config http2
            console: transport
            member: wal peers lease watch auth telemetry
            supervisor: member
            storage: member bbolt
            admin: member
            backup: storage
            s3: backup
            rpc: storage admin transport
            cluster: supervisor storage transport
            v2: rpc cluster
            server: v2 backup console
            training: server
            proxy: peers telemetry transport
            """;

    private static final List<String> SUPPORT = List.of(
            "threads", "loops", "gotext", "files", "json", "crypto", "jdk", "dns", "failpoint", "incident", "memory");
    private static final Map<String, Set<String>> ALLOWED = allowed();

    static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages(ALLOWED.keySet().stream()
                    .map(module -> "dev.cairn." + module)
                    .toList());

    /** The annotations for the static checks, which no code needs at run time. */
    private static final DescribedPredicate<JavaClass> ANNOTATIONS =
            resideInAnyPackage("org.jspecify..", "com.google.errorprone.annotations..");

    private static Map<String, Set<String>> allowed() {
        Map<String, Set<String>> allowed = new LinkedHashMap<>();
        SUPPORT.forEach(module -> allowed.put(module, Set.copyOf(SUPPORT)));
        LAYERS.lines().map(line -> List.of(line.split("[: ]+"))).forEach(row -> {
            Set<String> usable = new HashSet<>(SUPPORT);
            usable.addAll(List.of("proto", row.get(0)));
            row.stream().skip(1).forEach(lower -> usable.addAll(Objects.requireNonNull(allowed.get(lower), lower)));
            allowed.put(row.get(0), usable);
        });
        return allowed;
    }

    /**
     * So stores know neither Raft nor RPCs, proxies use ports and metrics without a store, and the simulation runs a
     * member and its recovery without sockets. Member, storage and cluster know neither admin nor backup.
     */
    @Test
    void shouldUseOnlyLowerModules() {
        ALLOWED.forEach((module, usable) -> noClasses()
                .that()
                .resideInAPackage("dev.cairn." + module + "..")
                .should()
                .dependOnClassesThat(resideInAnyPackage("dev.cairn..")
                        .and(not(resideInAnyPackage(usable.stream()
                                .map(each -> "dev.cairn." + each + "..")
                                .toArray(String[]::new)))))
                .check(CLASSES));
    }

    @Test
    void shouldKeepRaftDeterministic() {
        classes()
                .that()
                .resideInAPackage("dev.cairn.raft..")
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(
                                "dev.cairn.raft..",
                                "java.lang",
                                "java.lang.annotation",
                                "java.lang.invoke",
                                "java.util",
                                "java.util.function",
                                "java.util.stream")
                        .or(equivalentTo(ByteString.class))
                        .or(equivalentTo(ByteString.Output.class))
                        .or(resideInAnyPackage("java.lang.runtime"))
                        .or(ANNOTATIONS))
                .because("the same inputs must give the same outputs, in the simulator as in production")
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage("dev.cairn.raft..")
                .should()
                .dependOnClassesThat(equivalentTo(Thread.class)
                        .or(equivalentTo(Random.class))
                        .or(equivalentTo(java.util.UUID.class))
                        .or(equivalentTo(java.util.Timer.class))
                        .or(equivalentTo(java.util.Date.class)))
                .because("threads, chance and time are the caller's")
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage("dev.cairn.raft..")
                .should()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .because("time is the caller's")
                .check(CLASSES);
    }

    @Test
    void shouldKeepZstandardInOnePackage() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.cairn.mvcc.compression")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("com.github.luben..")
                .check(CLASSES);
    }

    @Test
    void shouldKeepTheAwsSdkAndTinkInOneModule() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.cairn.s3")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("software.amazon..", "com.google.crypto.tink..")
                .because("they are loaded on demand, and the embedded jar lacks them")
                .check(CLASSES);
    }

    @Test
    void shouldLookUpHostsInOnePackage() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.cairn.dns")
                .should()
                .callMethod(java.net.InetAddress.class, "getAllByName", String.class)
                .because("the JVM's cache hides members that have moved")
                .check(CLASSES);
    }

    @Test
    void shouldSetUpTlsOnlyForDialTlsAndListeners() {
        Set<String> factories = Set.of(
                "SSLContext.getInstance",
                "SSLContext.getDefault",
                "SSLSocketFactory.getDefault",
                "HttpsURLConnection.getDefaultSSLSocketFactory",
                "SslContextBuilder.forClient",
                "GrpcSslContexts.forClient");
        assertThat(CLASSES.stream()
                        .filter(type -> type.getAccessesFromSelf().stream()
                                .anyMatch(access -> factories.contains(
                                        access.getTargetOwner().getSimpleName() + "." + access.getName())))
                        .map(JavaClass::getPackageName))
                .as("any other context would trust by the JDK's rules, which differ from etcd's")
                .containsOnly("dev.cairn.crypto.tls", "dev.cairn.transport.tls");
    }

    @Test
    void shouldKeepLmdbInOnePackage() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.cairn.mvcc.backend..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("org.lmdbjava..")
                .because("use after close kills the JVM, and the library is to be replaced one day")
                .check(CLASSES);
    }

    @Test
    void shouldKeepGrpcOutOfStoresAndConsensus() {
        noClasses()
                .that()
                .resideInAnyPackage(Stream.concat(
                                SUPPORT.stream(),
                                Stream.of("raft", "wal", "bbolt", "mvcc", "lease", "watch", "auth", "config"))
                        .map(module -> "dev.cairn." + module + "..")
                        .toArray(String[]::new))
                .and()
                .resideOutsideOfPackage("dev.cairn.crypto.tls")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.grpc..", "dev.cairn.crypto.tls")
                .because("the transport can be replaced without touching a store")
                .check(CLASSES);
    }

    @Test
    void shouldKeepTheTracingLibraryInOnePackage() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.cairn.telemetry.tracing")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.opentelemetry..")
                .because("nothing of it is loaded while tracing is off")
                .check(CLASSES);
    }

    @Test
    void shouldKeepTheProxiesApartFromRaft() {
        noClasses()
                .that()
                .resideInAPackage("dev.cairn.proxy..")
                .should()
                .dependOnClassesThat(resideInAnyPackage("dev.cairn.raft.."))
                .because("a proxy holds nothing that has to last")
                .check(CLASSES);
    }

    @Test
    void shouldKeepOptionsApartFromTheServer() {
        noClasses()
                .that()
                .resideInAPackage("dev.cairn.config..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "dev.cairn.crypto..",
                        "dev.cairn.dns..",
                        "dev.cairn.threads..",
                        "dev.cairn.failpoint..",
                        "dev.cairn.proto..")
                .because("tools read options without the rest of the server")
                .check(CLASSES);
    }

    @Test
    void shouldKeepThePeerProtocolApart() {
        classes()
                .that()
                .resideInAPackage("dev.cairn.peers..")
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(
                                "dev.cairn.peers..",
                                "dev.cairn.raft.message",
                                "dev.cairn.proto.raftpb",
                                "dev.cairn.dns",
                                "dev.cairn.failpoint",
                                "dev.cairn.gotext",
                                "dev.cairn.incident",
                                "dev.cairn.threads..",
                                "io.grpc.netty.shaded.io.netty..",
                                "com.google.protobuf",
                                "org.slf4j..",
                                "java..")
                        .or(ANNOTATIONS)
                        .or(DescribedPredicate.describe(
                                "primitive arrays",
                                type -> type.isArray()
                                        && type.getBaseComponentType().isPrimitive()))
                        .or(DescribedPredicate.describe("primitives", JavaClass::isPrimitive)))
                .because("members of other makes are at its other end, and a simulated network may stand in its place")
                .check(CLASSES);
    }

    @Test
    void shouldKeepHttp2Alone() {
        noClasses()
                .that()
                .resideInAnyPackage("dev.cairn.http2..", "dev.cairn.serving..")
                .should()
                .dependOnClassesThat(resideInAnyPackage("dev.cairn..")
                        .and(not(resideInAnyPackage("dev.cairn.http2..", "dev.cairn.serving..", "dev.cairn.memory.."))))
                .because("grpc-java's may stand in its place")
                .check(CLASSES);
    }

    @Test
    void shouldKeepTheV2KeyApiApartFromTheServer() {
        classes()
                .that()
                .resideInAPackage("dev.cairn.v2")
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(
                                "dev.cairn.v2",
                                "dev.cairn.json",
                                "dev.cairn.proto",
                                "dev.cairn.proto.etcdserverpb",
                                "dev.cairn.proto.mvccpb",
                                "com.google.protobuf",
                                "java.lang..",
                                "java.nio.charset",
                                "java.time..",
                                "java.util..")
                        .or(ANNOTATIONS)
                        .or(JavaClass.Predicates.type(URLDecoder.class))
                        .or(DescribedPredicate.describe("arrays", JavaClass::isArray))
                        .or(DescribedPredicate.describe("primitives", JavaClass::isPrimitive)))
                .because("its store may be anything that speaks v3, a fake one in tests")
                .check(CLASSES);
    }

    @Test
    void shouldEndTheProcessOnlyInPrograms() {
        noClasses()
                .that(not(resideInAnyPackage("dev.cairn.server", "dev.cairn.training")))
                .should()
                .callMethod(System.class, "exit", int.class)
                .orShould()
                .callMethod(Runtime.class, "exit", int.class)
                .orShould()
                .callMethod(Runtime.class, "halt", int.class)
                .because("a store that ends the process takes the log's last words with it")
                .check(CLASSES);
    }

    @Test
    void shouldKeepTheFileFormatAlone() {
        classes()
                .that()
                .resideInAPackage("dev.cairn.bbolt..")
                .should()
                .onlyDependOnClassesThat(
                        resideInAnyPackage("dev.cairn.bbolt..", "java..").or(ANNOTATIONS))
                .because("who wants to read etcd's files needs nothing else of Cairn")
                .check(CLASSES);
    }

    @Test
    void shouldKeepFailPointsBelowEverything() {
        classes()
                .that()
                .resideInAPackage("dev.cairn.failpoint..")
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(
                                "dev.cairn.failpoint..",
                                "dev.cairn.threads",
                                "dev.cairn.gotext",
                                "java..",
                                "com.sun.net.httpserver")
                        .or(ANNOTATIONS)
                        .or(DescribedPredicate.describe(
                                "primitive arrays",
                                type -> type.isArray()
                                        && type.getBaseComponentType().isPrimitive()))
                        .or(DescribedPredicate.describe("primitives", JavaClass::isPrimitive)))
                .because("they stand in every module and must know none but the thread pools and Go's notations")
                .check(CLASSES);
    }

    @Test
    void shouldKeepFilesAndThreadPoolsBelowEverything() {
        classes()
                .that()
                .resideInAnyPackage("dev.cairn.files..", "dev.cairn.threads..", "dev.cairn.incident")
                .should()
                .onlyDependOnClassesThat(
                        resideInAnyPackage("dev.cairn.files..", "dev.cairn.threads..", "dev.cairn.incident", "java..")
                                .or(ANNOTATIONS))
                .because("log, store and server use them and have nothing else in common")
                .check(CLASSES);
    }

    @Test
    void shouldPlaceEveryFailPoint() {
        assertThat(CLASSES.stream()
                        .filter(type -> !type.getPackageName().equals(FailPoint.class.getPackageName()))
                        .flatMap(type -> type.getFieldAccessesFromSelf().stream())
                        .filter(access -> access.getTargetOwner().isEquivalentTo(FailPoint.class))
                        .map(access -> access.getTarget().getName()))
                .as("a place that nobody passes can be set, and nothing happens")
                .contains(Arrays.stream(FailPoint.values()).map(Enum::name).toArray(String[]::new));
    }

    @Test
    void shouldUseOnlyTheInterfaceOfRaft() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.cairn.raft..")
                .should()
                .dependOnClassesThat(resideInAnyPackage("dev.cairn.raft..")
                        .and(not(resideInAnyPackage("dev.cairn.raft", "dev.cairn.raft.message"))))
                .because("outside the core only its interface and its messages are known")
                .check(CLASSES);
    }

    @Test
    void shouldHaveNoCyclesBetweenModules() {
        slices().matching("dev.cairn.(*)..").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void shouldHaveNoCyclesBetweenPackages() {
        slices().matching("dev.cairn.(**)").should().beFreeOfCycles().check(CLASSES);
    }
}
