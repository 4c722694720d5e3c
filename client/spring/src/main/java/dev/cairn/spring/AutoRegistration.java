package dev.cairn.spring;

import dev.cairn.client.EtcdException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cloud.client.discovery.event.InstancePreRegisteredEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;

/**
 * Registers the application while it runs. This has the last phase, so it starts after the web server and stops before
 * that refuses requests. Spring Cloud's own base class deregisters only after that. Thread-safe.
 */
final class AutoRegistration implements AutoServiceRegistration, SmartLifecycle, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AutoRegistration.class);

    /** Enough for an election. In an outage, waiting longer would only use up the time for the graceful shutdown. */
    private static final long DEREGISTRATION_SECONDS = 3;

    private final EtcdServiceRegistry registry;
    private final Registration own;
    private final DiscoveryProperties properties;
    private final ApplicationEventPublisher events;
    private final ScheduledExecutorService thread = Background.thread("etcd-registration");
    private volatile boolean running;

    AutoRegistration(
            EtcdServiceRegistry registry,
            Registration own,
            DiscoveryProperties properties,
            ApplicationEventPublisher events) {
        this.events = events;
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
                register();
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

    private void register() {
        events.publishEvent(new InstancePreRegisteredEvent(this, own));
        registry.register(own);
        events.publishEvent(new InstanceRegisteredEvent<>(this, properties));
    }

    private void keepTrying() {
        try {
            if (running) {
                register();
            }
        } catch (EtcdException e) {
            LOG.warn("The application is not registered yet, and keeps trying: {}", e.getMessage());
            var unused = thread.schedule(this::keepTrying, Background.RETRY_SECONDS, TimeUnit.SECONDS);
        }
    }

    @Override
    public void stop() {
        running = false;
        try {
            // On that thread, it follows a registration that is under way.
            thread.submit(() -> registry.deregister(own)).get(DEREGISTRATION_SECONDS, TimeUnit.SECONDS);
            // The other applications need a moment to learn of it.
            Thread.sleep(properties.shutdownDelay().toMillis());
        } catch (TimeoutException | ExecutionException e) {
            LOG.warn(
                    "The application stops without having left the registry, where its key will expire: {}",
                    e.toString());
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
