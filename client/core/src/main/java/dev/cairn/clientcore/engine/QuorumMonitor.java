package dev.cairn.clientcore.engine;

import dev.cairn.client.EtcdException;
import dev.cairn.clientcore.port.Endpoint;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells listeners whether the member is in contact with a quorum. It asks as a linearizable read does, because knowing
 * a leader proves little: a learner keeps its last one, and a member with a frozen disk still hears from it. It runs
 * only while somebody listens. {@link #add} and {@link #remove} are for any thread, the rest for the client thread.
 */
public final class QuorumMonitor implements Activity {
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** A remote client gets this long to reach a member, at its start and after it has lost one. */
    private static final long CONNECTION_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final Connection connection;
    private final ClientThread.Timer nextCheck;
    private final StateListeners listeners;
    private long confirmedNanos;

    /** Whether the member has contact with a quorum. It is null until the first check has an outcome. */
    private @Nullable Boolean contact;

    QuorumMonitor(Connection connection) {
        this.connection = connection;
        this.nextCheck = connection.thread.newTimer(this::check);
        this.listeners = new StateListeners(connection, () -> contact);
    }

    public void add(Consumer<Boolean> listener, Scope scope) {
        listeners.add(listener, scope);
        connection.open(this);
    }

    void dismissClosed() {
        listeners.dismiss(Scope::isClosed);
    }

    public void remove(Consumer<Boolean> listener) {
        listeners.remove(listener);
    }

    @Override
    public void start() {
        dismissClosed();
        if (!nextCheck.isSet()) {
            confirmedNanos = connection.thread.now();
            check();
        }
    }

    private void check() {
        if (listeners.isEmpty()) {
            contact = null;
            connection.forget(this);
            return;
        }
        nextCheck.set(CHECK_NANOS);
        Optional<Endpoint> member = connection.endpoints.current();
        long limitNanos = member.map(serving ->
                        Math.max(2 * CHECK_NANOS, serving.silenceMax().toNanos()))
                .orElse(connection.endpoints.isRemote() ? CONNECTION_NANOS : 0);
        if (connection.thread.now() - confirmedNanos >= limitNanos) {
            report(false);
        }
        member.ifPresent(serving -> serving.checkQuorum(() -> connection.thread.execute(this::confirmed)));
    }

    private void confirmed() {
        if (nextCheck.isSet()) {
            confirmedNanos = connection.thread.now();
            report(true);
        }
    }

    private void report(boolean state) {
        contact = state;
        listeners.changed();
    }

    @Override
    public void restart(EtcdException cause) {
        nextCheck.set(CHECK_NANOS);
    }

    @Override
    public void abort() {
        nextCheck.cancel();
        listeners.dismiss(scope -> true);
        contact = null;
        connection.forget(this);
    }
}
