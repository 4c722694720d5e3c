package dev.cairn.junit5;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.embedded.EtcdMember;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs the sample classes below in a JUnit of their own, and looks at the clusters that they were given. */
@Timeout(120)
class ExtensionsTest {
    private static final Set<EmbeddedEtcd> SEEN = ConcurrentHashMap.newKeySet();

    private static int clustersOf(Class<?> sample, boolean parallel) {
        SEEN.clear();
        SummaryGeneratingListener results = new SummaryGeneratingListener();
        String prefix = "junit.jupiter.execution.parallel.";
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(sample))
                                .configurationParameter(prefix + "enabled", Boolean.toString(parallel))
                                .configurationParameter(prefix + "mode.default", "concurrent")
                                .configurationParameter(prefix + "config.strategy", "fixed")
                                .configurationParameter(prefix + "config.fixed.parallelism", "4")
                                .build(),
                        results);
        assertThat(results.getSummary().getFailures())
                .extracting(failure -> failure.getException().toString())
                .isEmpty();
        assertThat(SEEN)
                .as("closed at the end")
                .noneMatch(etcd -> etcd.member(0).isRunning());
        return SEEN.size();
    }

    @Test
    void shouldShareOneClusterAndResetIt() {
        assertThat(clustersOf(Sequential.class, false)).isEqualTo(1);
    }

    @Test
    void shouldGiveParallelTestsAClusterEach() {
        assertThat(clustersOf(Parallel.class, true)).isEqualTo(2);
    }

    @Test
    void shouldKeepTheClusterOfAClass() {
        assertThat(clustersOf(ForTheClass.class, true)).isEqualTo(2);
    }

    @Test
    void shouldReplaceAClusterThatATestHasClosed() {
        assertThat(clustersOf(Closing.class, false)).isEqualTo(2);
    }

    @Test
    void shouldFollowTheLifetimeOfTheField() {
        assertThat(clustersOf(Fields.class, false)).isEqualTo(3);
    }

    @Test
    void shouldCloseTheClustersOfDisabledTests() {
        assertThat(clustersOf(Skipped.class, false)).isEqualTo(2);
    }

    @Test
    void shouldLeaveItsArgumentsToAParameterizedTestAndTakeASeed() {
        assertThat(clustersOf(WithArguments.class, false)).isEqualTo(1);
    }

    @Test
    void shouldStopAndStartAsJetcdTestDoes() {
        assertThat(clustersOf(Restarting.class, false)).isEqualTo(2);
    }

    @Test
    void shouldKeepTheSignatureThatCompiledProgramsCall() {
        assertThat(EtcdClusterExtension.class.getMethods())
                .anyMatch(method -> method.getName().equals("cluster") && method.getReturnType() == EmbeddedEtcd.class);
    }

    @EtcdTest
    static class Skipped {
        private final EmbeddedEtcd borrowed;

        @RegisterExtension
        final EtcdClusterExtension own = EtcdClusterExtension.builder().build();

        Skipped(EmbeddedEtcd borrowed) {
            this.borrowed = borrowed;
            SEEN.addAll(List.of(borrowed, own.cluster()));
        }

        @Test
        @Disabled("the subject of the test")
        void neverRuns() {
            borrowed.close();
        }
    }

    @EtcdTest(seed = 42)
    static class WithArguments {
        @ParameterizedTest
        @CsvSource("http://first.invalid, http://second.invalid")
        void getsBoth(URI first, URI second, URI endpoint, EmbeddedEtcd etcd) {
            SEEN.add(etcd);
            assertThat(List.of(first.getHost(), second.getHost())).containsExactly("first.invalid", "second.invalid");
            assertThat(endpoint).isEqualTo(etcd.clientUri());
            assertThat(etcd.seed()).isEqualTo(42);
        }
    }

    static class Restarting {
        @RegisterExtension
        final EtcdClusterExtension one = EtcdClusterExtension.builder().build();

        @RegisterExtension
        final EtcdClusterExtension other = EtcdClusterExtension.builder().build();

        @Test
        void restarts() {
            SEEN.addAll(List.of(one.cluster(), other.cluster()));
            assertThat(EtcdClusterExtension.cluster(one.clusterName())).isSameAs(one.cluster());
            assertThat(EtcdClusterExtension.cluster(other.clusterName())).isSameAs(other.cluster());
            one.cluster().client().put("key", "kept");
            one.cluster().stop();
            assertThat(EtcdCluster.start()).isSameAs(one.cluster());
            assertThat(one.cluster().client().get("key")).isPresent();

            one.cluster().stop();
            other.cluster().stop();
            assertThatThrownBy(EtcdCluster::start).hasMessageContaining("call heal()");
        }
    }

    @EtcdTest(members = 3)
    static class Sequential {
        private final EmbeddedEtcd etcd;

        Sequential(EmbeddedEtcd etcd) {
            this.etcd = etcd;
        }

        @RepeatedTest(3)
        void killsAMember(URI first, List<URI> all) {
            SEEN.add(etcd);
            assertThat(all).isEqualTo(etcd.clientUris()).hasSize(3).startsWith(first);
            assertThat(etcd.members()).allMatch(EtcdMember::isRunning);
            etcd.member(1).kill();
        }
    }

    @EtcdTest
    static class Parallel {
        private static final CyclicBarrier BOTH = new CyclicBarrier(2);

        @RepeatedTest(2)
        void meetsTheOther(EmbeddedEtcd etcd) throws Exception {
            SEEN.add(etcd);
            BOTH.await(1, TimeUnit.MINUTES);
        }
    }

    @EtcdTest(members = 3)
    static class ForTheClass {
        @BeforeAll
        static void killAMember(EmbeddedEtcd etcd) {
            SEEN.add(etcd);
            etcd.member(1).kill();
        }

        @Test
        @EtcdTest(options = "name=own")
        void hasOtherSettings(EmbeddedEtcd etcd) {
            SEEN.add(etcd);
            assertThat(etcd.members()).extracting(EtcdMember::name).containsExactly("own");
        }

        @Nested
        class Inner {
            @RepeatedTest(2)
            void seesTheKill(EmbeddedEtcd etcd) {
                assertThat(etcd.member(1).isRunning()).isFalse();
            }
        }
    }

    @EtcdTest
    static class Closing {
        @RepeatedTest(2)
        void closes(EmbeddedEtcd etcd) {
            SEEN.add(etcd);
            etcd.close();
        }
    }

    static class Fields {
        @RegisterExtension
        static final EtcdClusterExtension SHARED = EtcdClusterExtension.builder()
                .withNodes(2)
                .withPrefix("a-")
                .withAdditionalArgs(List.of("--quota-backend-bytes", "-1", "--enable-v2", "--max-txn-ops=5"))
                .build();

        @RegisterExtension
        final EtcdClusterExtension own = EtcdClusterExtension.of(EmbeddedEtcd.builder());

        @RepeatedTest(2)
        void restarts() {
            SEEN.addAll(List.of(SHARED.cluster(), own.cluster()));
            SHARED.restart(0, TimeUnit.SECONDS);
            assertThat(SHARED.cluster().leader().name()).startsWith("a-etcd");
        }
    }
}
