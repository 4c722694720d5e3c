package dev.cairn.spring;

import java.util.Objects;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.ConfigurationCondition;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Reports a version of Spring Boot that is not supported. The checks are conditions, because Spring evaluates those
 * before it looks at the types of beans, which fails obscurely on an older version. Immutable.
 *
 * @param text the version, such as {@code 4.0.1}
 */
record BootVersion(String text) {
    private static final int SUPPORTED = 4;

    /** Spring Boot does not know its version in some repackaged jars. */
    static BootVersion current() {
        return new BootVersion(Objects.requireNonNullElse(SpringBootVersion.getVersion(), ""));
    }

    /** Returns a warning for a version on which the client bean may still work, and throws for an older one. */
    Optional<String> check() {
        if (major() < SUPPORTED - 1) {
            throw new SetupException(
                    unsupported(), "Upgrade Spring Boot, or use dev.cairn:cairn-client without the starter.");
        }
        if (major() == SUPPORTED) {
            return Optional.empty();
        }
        return Optional.of(unsupported() + " "
                + (isOlder()
                        ? "The health indicator etcd is missing there. Upgrade Spring Boot."
                        : "Some of its beans may be missing. Upgrade the starter."));
    }

    /** The start must fail. Without the bean, an application might fall back to locks that exclude no other process. */
    void requireLockRegistry() {
        if (isOlder()) {
            throw new SetupException(
                    unsupported() + " Its LockRegistry cannot work there.",
                    "Upgrade Spring Boot, or declare a LockRegistry bean.");
        }
    }

    boolean isOlder() {
        return major() < SUPPORTED;
    }

    private int major() {
        return text.matches("\\d{1,4}\\..*") ? Integer.parseInt(text.substring(0, text.indexOf('.'))) : SUPPORTED;
    }

    private String unsupported() {
        return "cairn-spring-boot-starter supports Spring Boot " + SUPPORTED + ", but this application has Spring Boot "
                + text + ".";
    }

    /** This condition matches or throws. It names a phase so that Spring evaluates it only once. */
    static final class StarterCheck implements ConfigurationCondition {
        @Override
        public ConfigurationPhase getConfigurationPhase() {
            return ConfigurationPhase.PARSE_CONFIGURATION;
        }

        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            current().check().ifPresent(LoggerFactory.getLogger(BootVersion.class)::warn);
            return true;
        }
    }

    /**
     * This condition matches or throws. The bean's other conditions must be on its class, so that Spring evaluates them
     * first.
     */
    static final class LockRegistryCheck implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            current().requireLockRegistry();
            return true;
        }
    }
}
