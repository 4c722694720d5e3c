package dev.cairn.spring;

/** All properties that have the names of Spring Cloud Consul. Only {@link PropertyNames} reads this. Immutable. */
record CloudProperties(
        boolean enabled, ConfigProperties config, DiscoveryProperties discovery, Registry serviceRegistry) {
    static final String PREFIX = "spring.cloud.etcd";

    /** Turns the whole starter off. */
    static final String ENABLED = PREFIX + ".enabled";

    record Registry(boolean enabled, Switch autoRegistration) {}

    record Switch(boolean enabled) {}
}
