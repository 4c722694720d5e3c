package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.embedded.EtcdNode;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Qualifier;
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
import org.springframework.core.env.Environment;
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
    EtcdNode node(CairnProperties properties, Environment environment) {
        return Nodes.adopt(properties, Clients.credentials(environment));
    }

    @Bean(CairnAutoConfiguration.CLIENT)
    @ConditionalOnBean(EtcdNode.class)
    @ConditionalOnMissingBean
    EtcdClient nodeClient(EtcdNode node, CairnProperties properties, Environment environment) {
        return Clients.configure(node.client(), properties, Clients.credentials(environment));
    }

    @Bean
    @Lazy(false)
    @ConditionalOnBean(name = CairnAutoConfiguration.NODE)
    DisposableBean cairnNodeRelease(@Qualifier(CairnAutoConfiguration.NODE) EtcdNode node) {
        return () -> Nodes.forget(node);
    }

    @Bean
    @ConditionalOnSingleCandidate(EtcdNode.class)
    NodeFailures cairnNodeFailures(EtcdNode node) {
        return node::addFailureListener;
    }

    /** Matches if any property of {@code cairn.node} is set, and the node is not disabled. */
    static final class NodeIsConfigured implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return Binder.get(context.getEnvironment())
                    .bind("cairn.node", CairnProperties.Node.class)
                    .map(CairnProperties.Node::isEnabled)
                    .orElse(false);
        }
    }
}
