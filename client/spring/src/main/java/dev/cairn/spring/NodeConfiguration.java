package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.embedded.EtcdNode;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Declares the embedded member and its client. Spring evaluates the conditions from top to bottom. Stateless. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(EtcdNode.class)
final class NodeConfiguration {
    /** The other members need this member for their quorum, so it starts even if no bean uses it yet. */
    @Bean(CairnAutoConfiguration.NODE)
    @Lazy(false)
    @Conditional(NodeIsConfigured.class)
    @ConditionalOnMissingBean
    EtcdNode node(CairnProperties properties) {
        CairnProperties.Node node = properties.node();
        if (node == null || node.dataDirectory() == null) {
            throw new IllegalStateException("An embedded member needs a directory. Set cairn.node.data-directory.");
        }
        EtcdNode.Builder builder = EtcdNode.builder().dataDirectory(Path.of(node.dataDirectory()));
        Map<String, String> flags = flagsOf(node.options());
        if (node.name() != null) {
            requireAbsent(flags, "name", "name");
            builder.name(node.name());
        }
        if (node.cluster() != null) {
            requireAbsent(flags, "initial-cluster", "cluster");
            builder.cluster(node.cluster());
        }
        if (node.clientUri() != null) {
            requireAbsent(flags, "advertise-client-urls", "client-uri");
            builder.clientUri(node.clientUri());
        }
        if (node.autoRepair() != null) {
            requireAbsent(flags, "auto-repair", "auto-repair");
            builder.autoRepair(node.autoRepair());
        }
        if (node.memoryBudget() != null) {
            builder.memoryBudget(node.memoryBudget().toBytes());
        }
        if (properties.user() != null && properties.password() != null) {
            builder.user(properties.user(), properties.password());
        }
        flags.forEach(builder::option);
        return builder.start();
    }

    /** Spring turns the underscores of an environment variable into dots. No flag has a dot in its name. */
    private static Map<String, String> flagsOf(@Nullable Map<String, String> options) {
        Map<String, String> flags = new HashMap<>();
        if (options != null) {
            // Spring lists the source with the highest precedence first.
            options.forEach((name, value) -> flags.putIfAbsent(name.replace('.', '-'), value));
        }
        return flags;
    }

    private static void requireAbsent(Map<String, String> flags, String flag, String property) {
        if (flags.containsKey(flag)) {
            throw new IllegalStateException("cairn.node." + property + " and cairn.node.options." + flag
                    + " set the same flag. Remove one of them.");
        }
    }

    @Bean(CairnAutoConfiguration.CLIENT)
    @ConditionalOnBean(EtcdNode.class)
    @ConditionalOnMissingBean
    EtcdClient nodeClient(EtcdNode node, CairnProperties properties) {
        EtcdClient client = node.client();
        if (properties.user() != null && properties.password() != null) {
            client = client.as(properties.user(), properties.password());
        }
        if (properties.timeout() != null) {
            client = client.withTimeout(properties.timeout());
        }
        return properties.sessionTtl() == null ? client : client.withSessionTtl(properties.sessionTtl());
    }

    @Bean
    @ConditionalOnSingleCandidate(EtcdNode.class)
    NodeFailures cairnNodeFailures(EtcdNode node) {
        return node::addFailureListener;
    }

    /** Matches if any property of {@code cairn.node} is set. */
    static final class NodeIsConfigured implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return Binder.get(context.getEnvironment())
                    .bind("cairn.node", CairnProperties.Node.class)
                    .isBound();
        }
    }
}
