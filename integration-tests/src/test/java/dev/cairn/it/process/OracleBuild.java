package dev.cairn.it.process;

import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Builds etcd and etcdctl before the smoke tests. With an empty Go cache this takes minutes, which must not count
 * towards the timeout of a test. The profile {@code first-tier} of the POM enables this extension. Stateless.
 */
public final class OracleBuild implements BeforeAllCallback {
    @Override
    public void beforeAll(ExtensionContext context) {
        if (Programs.hasGo()) {
            Programs.real("etcd");
            Programs.real("etcdctl");
        }
    }
}
