package dev.cairn.spring;

import dev.cairn.client.EtcdException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.client.discovery.event.InstancePreRegisteredEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;

/**
 * Registers the application while it accepts traffic and is healthy. This has the last phase, so it stops before the
 * web server refuses requests. Spring Cloud's own base class deregisters only after that. Thread-safe.
 */
final class AutoRegistration
        implements AutoServiceRegistration,
                SmartLifecycle,
                ApplicationListener<AvailabilityChangeEvent<?>>,
                AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AutoRegistration.class);

    /** Enough for an election. In an outage, waiting longer would only use up the time for the graceful shutdown. */
    private static final long DEREGISTRATION_SECONDS = 3;

    private final EtcdServiceRegistry registry;
    private final Registration own;
    private final DiscoveryProperties properties;
    private final HealthCheck health;
    private final ApplicationEventPublisher events;
    private final ScheduledExecutorService thread = Background.thread("etcd-registration");
    private volatile boolean running;
    private volatile boolean ready;

    // Written only by the thread.
    private volatile boolean registered;
    private String reported = "";

    AutoRegistration(
            EtcdServiceRegistry registry,
            Registration own,
            DiscoveryProperties properties,
            HealthCheck.Probe probe,
            ApplicationEventPublisher events) {
        this.events = events;
        this.registry = registry;
        this.own = own;
        this.properties = properties;
        this.health = new HealthCheck(probe, properties.healthCheckTimeout());
        long millis = properties.healthCheckInterval().toMillis();
        var _ = thread.scheduleWithFixedDelay(this::follow, millis, millis, TimeUnit.MILLISECONDS);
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
                registry.check(own);
            } catch (EtcdException e) {
                throw new SetupException(
                        "The application cannot be registered: " + e.getMessage(),
                        "Check the cluster and the properties under cairn, or set " + DiscoveryProperties.PREFIX
                                + ".fail-fast=false.",
                        e);
            }
        }
        running = true;
        followNow();
    }

    @Override
    public void onApplicationEvent(AvailabilityChangeEvent<?> event) {
        if (event.getState() instanceof ReadinessState state) {
            ready = state == ReadinessState.ACCEPTING_TRAFFIC;
            followNow();
        }
    }

    /** With {@code fail-fast}, a healthy application is registered when its start returns. */
    private void followNow() {
        Future<?> done = thread.submit(this::follow);
        if (running && ready && !registered && properties.failFast()) {
            await(done, properties.healthCheckTimeout().toSeconds() + DEREGISTRATION_SECONDS, "is not registered yet");
        }
    }

    private void follow() {
        try {
            Optional<String> obstacle = running && ready ? health.complaint() : Optional.of("it refuses traffic");
            if (!running || (!ready && !registered)) {
                return;
            }
            registry.setSuspended(own, obstacle.isPresent());
            if (obstacle.isEmpty() && !registered) {
                events.publishEvent(new InstancePreRegisteredEvent(this, own));
                registry.register(own);
                registered = true;
                events.publishEvent(new InstanceRegisteredEvent<>(this, properties));
            }
            report(obstacle.orElse(""));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            // The next check tries again.
            report(e instanceof EtcdException ? "of etcd: " + e.getMessage() : "of " + e);
        }
    }

    private void report(String obstacle) {
        if (obstacle.equals(reported)) {
            return;
        }
        reported = obstacle;
        if (obstacle.isEmpty()) {
            LOG.info("The application is offered to callers.");
        } else {
            LOG.atLevel(ready ? Level.WARN : Level.INFO)
                    .log("The application is not offered to callers, because {}.", obstacle);
        }
    }

    @Override
    public void stop() {
        running = false;
        // On that thread, it follows a registration that is under way.
        Future<?> left = thread.submit(() -> {
            registered = false;
            registry.deregister(own);
        });
        if (await(left, DEREGISTRATION_SECONDS, "stops without having left the registry, where its key will expire")) {
            try {
                // The other applications need a moment to learn of it.
                Thread.sleep(properties.shutdownDelay());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static boolean await(Future<?> task, long seconds, String otherwise) {
        try {
            task.get(seconds, TimeUnit.SECONDS);
            return true;
        } catch (TimeoutException | ExecutionException e) {
            LOG.warn("The application {}: {}", otherwise, e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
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
