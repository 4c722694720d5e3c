package dev.cairn.it.heavy;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import java.util.Locale;

/**
 * The work of one client on one connection. Immutable. The program of each {@link Language} takes these steps:
 *
 * <ol>
 *   <li>It grants the leases, puts a key with each, and renews them until it ends.
 *   <li>It creates one watcher for all large keys, and one for each small key.
 *   <li>It waits for the other clients: it prints {@link #WAITING}, and reads an empty line.
 *   <li>In each round, all at once, it writes and reads back the large keys, reads the lists, and writes the small
 *       keys. It checks the values, the length and order of the lists, and that the watchers get every version.
 *   <li>It waits for the other clients again, and checks that the keys of all leases still exist.
 * </ol>
 *
 * <p>A program gets a URL and the job in JSON as its arguments. Its working directory has the {@link Noise} and the
 * certificates. It adds no retries to those of its library, and exits at the first problem.
 *
 * @param prefix the prefix of the keys that this client writes
 * @param watchers the number of small keys
 * @param burst the number of large keys, at least one
 * @param lists the number of simultaneous lists
 * @param listKeys a list reads this many keys from the beginning of {@link #LIST_PREFIX}
 * @param sorted whether the server sorts the lists by value
 */
record Job(
        String prefix,
        int leases,
        int ttlSeconds,
        int watchers,
        int rounds,
        int burst,
        int burstValueBytes,
        int lists,
        int listKeys,
        int listValueBytes,
        boolean sorted) {

    /** The exit status after a wrong result. */
    static final int EXIT_WRONG = 1;

    /** The exit status after a failed call or a cancelled watcher. No runtime uses it for a crash. */
    static final int EXIT_REFUSED = 3;

    /** The exit status after the loss of a lease that the client was renewing. */
    static final int EXIT_LEASE_LOST = 4;

    /** The number of simultaneous grants, and of the puts in a transaction. */
    static final int BATCH = 100;

    static final String WAITING = "waiting";
    static final String LIST_PREFIX = "/list/";

    private static final Gson JSON = new GsonBuilder()
            .setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES)
            .create();

    static String key(String prefix, int index) {
        return String.format(Locale.ROOT, "%s%07d", prefix, index);
    }

    static Job fromJson(String text) {
        return JSON.fromJson(text, Job.class);
    }

    String toJson() {
        return JSON.toJson(this);
    }
}
