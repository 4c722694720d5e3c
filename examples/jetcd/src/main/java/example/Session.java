package example;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.support.Observers;

/** A lease that is renewed while this process lives. Its keys disappear ten seconds after a crash, or on close. */
public final class Session implements AutoCloseable {
    private static final long TTL_SECONDS = 10;

    final Client client;
    final long lease;
    private final CloseableClient renewals;

    public Session(Client client) {
        this.client = client;
        lease = client.getLeaseClient().grant(TTL_SECONDS).join().getID();
        renewals = client.getLeaseClient().keepAlive(lease, Observers.observer(renewed -> {}));
    }

    /** Makes a key live as long as this session. */
    PutOption bound() {
        return PutOption.builder().withLeaseId(lease).build();
    }

    @Override
    public void close() {
        renewals.close();
        // If this fails, the lease has expired or soon will.
        client.getLeaseClient().revoke(lease).exceptionally(failure -> null).join();
    }
}
