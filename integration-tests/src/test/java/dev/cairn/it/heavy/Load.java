package dev.cairn.it.heavy;

import dev.cairn.it.process.DeclaredCores;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The servers and clients of one {@link Trial}. Immutable.
 *
 * @param memoryMib the limit of each member and each proxy
 * @param catchesUp whether there are three members, one of which returns during the load; otherwise there is one
 * @param clients their jobs agree on the TTL and on the size of the listed values
 */
record Load(int memoryMib, DeclaredCores cores, boolean catchesUp, List<Client> clients) {

    /** The rate of a link without a limit. */
    static final int FAST = 0;

    /** A generous estimate of what a store needs for a revision besides its value. */
    private static final long RECORD_BYTES = 150;

    /** The endpoint of a client. Clients with the same route share a proxy. */
    record Route(boolean toFollower, boolean proxied, boolean tls) {}

    /** @param linkBytesPerSecond the rate in each direction, or {@link #FAST} */
    record Client(Language language, Route route, int linkBytesPerSecond, Job job) {}

    int ttlSeconds() {
        return clients.get(0).job().ttlSeconds();
    }

    int listValueBytes() {
        return clients.get(0).job().listValueBytes();
    }

    int listKeys() {
        return clients.stream()
                .mapToInt(client -> client.job().listKeys())
                .max()
                .orElseThrow();
    }

    /** A quota that holds the whole history of the clients more than twice, so that no alarm is justified. */
    long quotaBytes() {
        long bytes = listKeys() * (listValueBytes() + RECORD_BYTES);
        for (Client client : clients) {
            Job job = client.job();
            bytes += job.leases() * RECORD_BYTES;
            bytes += job.rounds()
                    * (job.watchers() * RECORD_BYTES + job.burst() * (job.burstValueBytes() + RECORD_BYTES));
        }
        return (32 << 20) + 2 * bytes;
    }

    /** The compacted history that the returning member has missed. It exceeds the quota, unless that takes too long. */
    long backlogBytes() {
        return quotaBytes() < 100 << 20 ? 5 * quotaBytes() / 2 : 32 << 20;
    }

    @Override
    public String toString() {
        return memoryMib + " MiB, " + cores.count() + " cores, " + (catchesUp ? "a member catches up" : "one member")
                + clients.stream().map(client -> "\n  " + client).collect(Collectors.joining());
    }
}
