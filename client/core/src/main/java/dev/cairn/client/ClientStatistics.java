package dev.cairn.client;

/** Live figures of one connection, summed over all clients that share it. Thread-safe; no method blocks. */
public interface ClientStatistics {
    /** The groups in which requests are counted. */
    enum RequestType {
        /** Reads of keys. Each page counts. */
        GET,
        /** Writes of single keys, outside a transaction. */
        PUT,
        /** Deletions outside a transaction. */
        DELETE,
        /** Transactions. */
        TXN,
        /** Grants, renewals, revocations and queries of leases. */
        LEASE,
        /** Logins, compactions and administration. */
        OTHER
    }

    /**
     * Returns the number of requests that have ended in any way, including those that the client makes for locks and
     * caches.
     */
    long requests(RequestType type);

    /** Returns the total time of the {@linkplain #requests ended requests}, including their retries. */
    double requestSeconds(RequestType type);

    /** Returns how often a request or a watch had to be sent again. */
    long retries();

    /** Returns the number of the application's calls that have failed for this reason. */
    long failures(EtcdException.Reason reason);

    /** Returns the number of open watches and caches of the application. */
    int watches();

    /** Returns the number of leases that the client renews, including those of locks and kept keys. */
    int leases();
}
