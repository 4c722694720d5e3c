package dev.cairn.spring;

import dev.cairn.client.EtcdException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.context.SmartLifecycle;

/**
 * Registers the application while it runs. This has the last phase, so it starts after the web server and stops before
 * that refuses requests. Spring Cloud's own base class deregisters only after that. Thread-safe.
 */
final class AutoRegistration implements AutoServiceRegistration, SmartLifecycle, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AutoRegistration.class);

    private final EtcdServiceRegistry registry;
    private final Registration own;
    private final DiscoveryProperties properties;
    private final ScheduledExecutorService thread = Background.thread("etcd-registration");
    private volatile boolean running;

    AutoRegistration(EtcdServiceRegistry registry, Registration own, DiscoveryProperties properties) {
        this.registry = registry;
        this.own = own;
        this.properties = properties;
    }

    @Override
    public void start() {
        if (own.getPort() == 0) {
            LOG.info(
                    "The application is not registered, because it has neither a web server nor {}.port.",
                    DiscoveryProperties.PREFIX);
            return;
        }
        if (properties.failFast()) {
            try {
                registry.register(own);
            } catch (EtcdException e) {
                throw new SetupException(
                        "The application cannot be registered: " + e.getMessage(),
                        "Check the cluster and the properties under cairn, or set " + DiscoveryProperties.PREFIX
                                + ".fail-fast=false.",
                        e);
            }
        }
        running = true;
        if (!properties.failFast()) {
            thread.execute(this::keepTrying);
        }
    }

    private synchronized void keepTrying() {
        try {
            if (running) {
                registry.register(own);
            }
        } catch (EtcdException e) {
            LOG.warn("The application is not registered yet, and keeps trying: {}", e.getMessage());
            var unused = thread.schedule(this::keepTrying, Background.RETRY_SECONDS, TimeUnit.SECONDS);
        }
    }

    @Override
    public void stop() {
        running = false;
        synchronized (this) {
            registry.deregister(own);
        }
        try {
            // The other applications need a moment to learn of it.
            Thread.sleep(properties.shutdownDelay().toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
