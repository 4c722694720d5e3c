package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import java.util.function.UnaryOperator;
import org.apache.commons.logging.Log;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.util.ClassUtils;

/**
 * Gives Spring the sources of an import. At the start it reads them with a client of its own. During a refresh it takes
 * those that the {@link ConfigRefresher} has read with the application's client. Stateless.
 */
final class ConfigLoader implements ConfigDataLoader<ConfigResolver.Resource> {
    static final boolean CAN_EMBED =
            ClassUtils.isPresent("dev.cairn.embedded.EtcdNode", ConfigLoader.class.getClassLoader());

    /** Spring runs the import again on the thread that refreshes, and gives it no access to beans. */
    static final ScopedValue<ConfigData> REFRESHED = ScopedValue.newInstance();

    private final Log log;

    ConfigLoader(DeferredLogFactory logs) {
        this.log = logs.getLog(ConfigLoader.class);
    }

    @Override
    public ConfigData load(ConfigDataLoaderContext context, ConfigResolver.Resource resource) {
        if (REFRESHED.isBound()) {
            return REFRESHED.get();
        }
        ConfigImport imported = resource.imported;
        if (imported.contexts.isEmpty()) {
            return imported.dataOf(ConfigReading.NONE);
        }
        try (EtcdClient client = imported.connect()) {
            imported.confirm(ConfigReading.read(client, imported.contexts, UnaryOperator.identity()));
            return imported.dataOf(imported.state().inUse());
        } catch (EtcdException e) {
            SetupException failure = imported.unreadable(e);
            if (!imported.mayFail) {
                throw failure;
            }
            imported.fail(failure.problem());
            log.warn(failure.problem());
            return imported.withoutContexts();
        }
    }
}
