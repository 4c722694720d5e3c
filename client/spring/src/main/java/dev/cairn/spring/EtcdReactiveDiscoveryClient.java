package dev.cairn.spring;

import java.util.List;
import java.util.function.Supplier;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/** The same instances as a {@link Flux}. Only the first load runs on another thread, because it blocks. Thread-safe. */
record EtcdReactiveDiscoveryClient(EtcdDiscoveryClient instances) implements ReactiveDiscoveryClient, AutoCloseable {
    @Override
    public String description() {
        return instances.description();
    }

    @Override
    public Flux<ServiceInstance> getInstances(String service) {
        return read(() -> instances.getInstances(service));
    }

    @Override
    public Flux<String> getServices() {
        return read(instances::getServices);
    }

    @Override
    public int getOrder() {
        return instances.getOrder();
    }

    private <T> Flux<T> read(Supplier<List<T>> call) {
        return Flux.defer(() -> Flux.defer(() -> Flux.fromIterable(call.get()))
                .subscribeOn(instances.isLoaded() ? Schedulers.immediate() : Schedulers.boundedElastic()));
    }

    @Override
    public void close() {
        instances.close();
    }
}
