package example;

import dev.cairn.embedded.EmbeddedEtcd;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import java.util.Map;

/** Starts etcd before the application, and sets the fields of the type {@link EmbeddedEtcd} in tests. */
public class EtcdResource implements QuarkusTestResourceLifecycleManager {
    private EmbeddedEtcd etcd;

    @Override
    public Map<String, String> start() {
        etcd = EmbeddedEtcd.start();
        return Map.of("etcd.endpoint", etcd.clientUri().toString());
    }

    @Override
    public void inject(TestInjector injector) {
        injector.injectIntoFields(etcd, new TestInjector.MatchesType(EmbeddedEtcd.class));
    }

    @Override
    public void stop() {
        etcd.close();
    }
}
