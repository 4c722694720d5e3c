package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.commons.logging.Log;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.core.env.MapPropertySource;
import org.springframework.util.ClassUtils;

/**
 * Reads all contexts of an import in one transaction, at the start and at each refresh. Stateless.
 *
 * <p>A refresh replaces the sources that are returned and keeps the others. So each context has a source even if it has
 * no keys, and after a failure none has, which leaves the last good values in place.
 */
final class ConfigLoader implements ConfigDataLoader<ConfigResolver.Resource> {
    static final boolean CAN_EMBED =
            ClassUtils.isPresent("dev.cairn.embedded.EtcdNode", ConfigLoader.class.getClassLoader());

    private final Log log;

    ConfigLoader(DeferredLogFactory logs) {
        this.log = logs.getLog(ConfigLoader.class);
    }

    @Override
    public ConfigData load(ConfigDataLoaderContext context, ConfigResolver.Resource resource) {
        ImportedKeys keys = resource.keys;
        List<MapPropertySource> sources = new ArrayList<>(List.of(keys));
        try {
            List<Page> pages = keys.contexts.isEmpty() ? List.of() : read(resource);
            sources.addAll(IntStream.range(0, pages.size())
                    .mapToObj(i ->
                            new ContextSource(keys.contexts.get(i), pages.get(i).keyValues(), keys.settings))
                    .toList());
        } catch (EtcdException e) {
            String problem = "The configuration under " + keys.contexts + " cannot be read: " + e.getMessage();
            if (!resource.mayFail) {
                throw new SetupException(
                        problem,
                        "Check the cluster and the properties under cairn, or import optional:etcd: to start without it.",
                        e);
            }
            log.warn(problem);
        }
        return new ConfigData(sources, ConfigData.Option.IGNORE_IMPORTS, ConfigData.Option.IGNORE_PROFILES);
    }

    private static List<Page> read(ConfigResolver.Resource resource) {
        CairnProperties connection = resource.keys.connection;
        try (EtcdClient client = connection.node() != null && CAN_EMBED
                ? Clients.configure(Nodes.client(connection), connection, connection::credentials)
                : Clients.connect(connection, () -> Clients.bundles(resource.binder), connection::credentials)) {
            return client.commit(Txn.of(resource.keys.contexts.stream()
                            .map(context -> Op.get(Query.prefix(context)))
                            .toArray(Op[]::new)))
                    .pages();
        }
    }
}
