package dev.cairn.spring;

import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/**
 * Gives each class with {@code @EtcdTest} an application of its own. Spring would reuse one that knows another cluster,
 * or one that has been reset since. Stateless.
 */
final class EtcdTestListener implements TestExecutionListener {
    @Override
    public void beforeTestClass(TestContext test) {
        closeApplication(test);
    }

    @Override
    public void afterTestClass(TestContext test) {
        closeApplication(test);
    }

    private static void closeApplication(TestContext test) {
        if (MergedAnnotations.from(test.getTestClass(), MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
                .isPresent("dev.cairn.junit5.EtcdTest")) {
            test.markApplicationContextDirty(DirtiesContext.HierarchyMode.EXHAUSTIVE);
        }
    }
}
