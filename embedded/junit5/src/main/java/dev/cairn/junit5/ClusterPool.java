package dev.cairn.junit5;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.embedded.EmbeddedEtcdException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The clusters of one test run that no test uses at the moment. Thread-safe. */
final class ClusterPool implements ClosedWithContext {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterPool.class);

    /** Beyond this, the cluster that has been idle for longest is closed. */
    private static final int IDLE_MAX = 8;

    /** Guarded by itself. The most recently used one is first. */
    private final Deque<Loan> idle = new ArrayDeque<>();

    /** The use of a cluster by one test or class. */
    final class Loan implements ClosedWithContext {
        private final EtcdTest settings;
        private final EmbeddedEtcd etcd;

        private Loan(EtcdTest settings, EmbeddedEtcd etcd) {
            this.settings = settings;
            this.etcd = etcd;
        }

        EmbeddedEtcd etcd() {
            return etcd;
        }

        @Override
        public void close() {
            try {
                etcd.reset();
            } catch (EmbeddedEtcdException | IllegalStateException e) {
                LOG.debug("discarding {}, which cannot be reset", etcd, e);
                etcd.close();
                return;
            }
            synchronized (idle) {
                idle.addFirst(this);
                if (idle.size() > IDLE_MAX) {
                    idle.removeLast().etcd.close();
                }
            }
        }
    }

    Loan borrow(EtcdTest settings) {
        synchronized (idle) {
            for (Loan loan : idle) {
                if (loan.settings.equals(settings)) {
                    idle.remove(loan);
                    return loan;
                }
            }
        }
        if (settings.seed().length > 1) {
            throw new IllegalArgumentException("@EtcdTest takes one seed: " + Arrays.toString(settings.seed()));
        }
        EmbeddedEtcd.Builder builder = EmbeddedEtcd.builder().members(settings.members());
        Arrays.stream(settings.seed()).forEach(builder::seed);
        return new Loan(
                settings,
                AnnotationFlags.addTo(builder, List.of(settings.options())).start());
    }

    @Override
    public void close() {
        synchronized (idle) {
            idle.forEach(loan -> loan.etcd.close());
            idle.clear();
        }
    }
}
