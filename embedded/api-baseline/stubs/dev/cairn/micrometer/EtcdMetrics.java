package dev.cairn.micrometer;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.embedded.EtcdMember;
import dev.cairn.embedded.EtcdNode;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;

public final class EtcdMetrics implements MeterBinder, AutoCloseable {
    public EtcdMetrics(EmbeddedEtcd etcd, String... tags) {}
    public EtcdMetrics(EtcdMember member, String... tags) {}
    public EtcdMetrics(EtcdNode node, String... tags) {}

    public void bindTo(MeterRegistry registry) { throw new Error(); }
    public void close() { throw new Error(); }
}
