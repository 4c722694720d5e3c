package dev.cairn.junit5;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives tests an empty etcd cluster through parameters of the types {@link dev.cairn.embedded.EmbeddedEtcd},
 * {@code URI} (the first member) and {@code List<URI>} (all members).
 *
 * <p>A test has the cluster to itself, from its constructor to its {@code @AfterEach} methods. Then the cluster is
 * {@linkplain dev.cairn.embedded.EmbeddedEtcd#reset reset} and passed to the next test with the same settings. So tests
 * that run one after the other share one cluster, and parallel tests get one each.
 *
 * <p>If a {@code @BeforeAll} method takes one of the parameters, the cluster belongs to the whole class instead, and is
 * reset after its last test. So it does beside {@code @SpringBootTest}, whose application gets it as the system property
 * {@code cairn.endpoints}. Such classes must not run in parallel.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(EtcdTestExtension.class)
public @interface EtcdTest {
    /** The number of members. */
    int members() default 1;

    /** Flags of etcd, each as {@code name=value}. */
    String[] options() default {};

    /**
     * One seed, to repeat the faults of a failed test, which reports its own as {@code etcd.seed}. The default is
     * random. See {@link dev.cairn.embedded.EmbeddedEtcd.Builder#seed}.
     */
    long[] seed() default {};
}
