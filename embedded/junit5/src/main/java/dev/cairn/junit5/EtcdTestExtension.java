package dev.cairn.junit5;

import java.net.URI;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Implements {@link EtcdTest}. Stateless; a loan is in the store of the test or class that first asks for it. */
final class EtcdTestExtension implements ParameterResolver, BeforeAllCallback, AfterEachCallback, AfterAllCallback {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(EtcdTestExtension.class);

    /** A test of Spring has one application for its class, and so one cluster. */
    @Override
    public void beforeAll(ExtensionContext context) {
        if (isSpringTest(context.getRequiredTestClass())) {
            String endpoints = loan(context).etcd().clientUris().stream()
                    .map(URI::toString)
                    .collect(Collectors.joining(","));
            setForSpring(context, "cairn.endpoints", endpoints);
            setForSpring(context, "cairn.node.enabled", "false");
        }
    }

    /** Spring imports its configuration from etcd before any of its hooks for tests run, so only this is early enough. */
    private static void setForSpring(ExtensionContext context, String property, String value) {
        String before = System.setProperty(property, value);
        ClosedWithContext undo = () -> System.getProperties().compute(property, (name, current) -> before);
        context.getStore(NAMESPACE).put(property, undo);
    }

    private static boolean isSpringTest(Class<?> test) {
        return Stream.of(test.getAnnotations())
                .flatMap(each -> Stream.of(each.annotationType().getAnnotations()))
                .anyMatch(each ->
                        each.annotationType().getName().equals("org.springframework.test.context.BootstrapWith"));
    }

    /** So a constructor gets the cluster of its test, and not one for the class. */
    @Override
    public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
        return ExtensionContextScope.TEST_METHOD;
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return EtcdParameters.supports(parameter, context);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return EtcdParameters.resolve(parameter.getParameter(), loan(context).etcd());
    }

    private static ClusterPool.Loan loan(ExtensionContext context) {
        EtcdTest settings = settings(context);
        // A store also has the values of the enclosing contexts.
        ClusterPool.Loan loan = context.getStore(NAMESPACE).get(settings, ClusterPool.Loan.class);
        if (loan == null) {
            loan = pool(context).borrow(settings);
            // The store closes the loan of a disabled test, for which no callback runs.
            context.getStore(NAMESPACE).put(settings, loan);
        }
        return loan;
    }

    @Override
    public void afterEach(ExtensionContext context) {
        giveBack(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        giveBack(context);
    }

    private static void giveBack(ExtensionContext context) {
        ClusterPool.Loan loan = context.getStore(NAMESPACE).remove(settings(context), ClusterPool.Loan.class);
        if (loan != null) {
            if (context.getExecutionException().isPresent()) {
                context.publishReportEntry(
                        "etcd.seed", Long.toString(loan.etcd().seed()));
            }
            loan.close();
        }
    }

    /** The annotation of the method, or else that of the nearest class. */
    private static EtcdTest settings(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getElement(), EtcdTest.class)
                .orElseGet(() -> settings(context.getParent().orElseThrow()));
    }

    private static ClusterPool pool(ExtensionContext context) {
        ExtensionContext.Store store = context.getRoot().getStore(NAMESPACE);
        // JUnit 5 and 6 have no common method that computes an absent value.
        synchronized (NAMESPACE) {
            ClusterPool pool = store.get(ClusterPool.class, ClusterPool.class);
            if (pool == null) {
                pool = new ClusterPool();
                store.put(ClusterPool.class, pool);
            }
            return pool;
        }
    }
}
