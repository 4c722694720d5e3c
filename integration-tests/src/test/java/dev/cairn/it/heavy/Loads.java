package dev.cairn.it.heavy;

import dev.cairn.it.heavy.Load.Client;
import dev.cairn.it.heavy.Load.Route;
import dev.cairn.it.process.DeclaredCores;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Draws a load from a seed. Confined to one thread.
 *
 * <p>Every client does every kind of work, but each kind is heavy in only half of the loads. If all kinds were always
 * heavy, etcd would seldom stay within the limit, and the comparison would demand nothing of Cairn.
 */
final class Loads {

    /** The lists or the bursts of a client fill its slow link for up to this time, which is longer than any TTL. */
    private static final int LINK_SECONDS = 20;

    private static final int MEGABIT = 125_000;
    private static final int SLOWEST_LINK = 10 * MEGABIT;

    private final SplittableRandom random;
    private final int memoryMib;
    private final boolean catchesUp;
    private final int ttlSeconds;
    private final int listValueBytes;

    // These are totals, which the clients divide among themselves.
    private final int burstBytes;
    private final int listBytes;
    private final int watchers;
    private final int leases;

    private Loads(SplittableRandom random) {
        this.random = random;
        memoryMib = oneOf(128, 256, 512, 512, 512, 1024);
        catchesUp = random.nextInt(3) == 0;
        ttlSeconds = oneOf(10, 15);
        listValueBytes = oneOf(300, 3000, 100_000);
        // A small member gets the load of one with 512 MiB.
        int scale = Math.max(1, memoryMib / 512);
        burstBytes = lightOrHeavy(1 << 20, scale * (64 << 20));
        listBytes = lightOrHeavy(4 << 20, scale * (100 << 20));
        watchers = lightOrHeavy(1000, 140_000);
        leases = lightOrHeavy(100, 8000);
    }

    static Load draw(long seed) {
        Loads loads = new Loads(new SplittableRandom(seed).split());
        return new Load(loads.memoryMib, DeclaredCores.draw(seed), loads.catchesUp, loads.clients());
    }

    /**
     * Returns a load that takes little CPU time, and that etcd completes: the burst of an API server, lists on a slow
     * link with TLS, and watchers behind a proxy. Only the number of cores depends on the seed.
     */
    static Load brief(long seed) {
        Job burst = Job.fromJson("""
                {"prefix": "/burst/", "leases": 100, "ttl_seconds": 15, "watchers": 1000, "rounds": 1,
                 "burst": 200, "burst_value_bytes": 400000, "lists": 2, "list_keys": 2000, "list_value_bytes": 3000,
                 "sorted": true}""");
        Job lists = Job.fromJson("""
                {"prefix": "/lists/", "leases": 10, "ttl_seconds": 15, "watchers": 200, "rounds": 2,
                 "burst": 2, "burst_value_bytes": 100000, "lists": 1, "list_keys": 2000, "list_value_bytes": 3000}""");
        Job proxied = Job.fromJson("""
                {"prefix": "/proxied/", "leases": 10, "ttl_seconds": 15, "watchers": 200, "rounds": 2,
                 "burst": 5, "burst_value_bytes": 100000, "lists": 1, "list_keys": 500, "list_value_bytes": 3000,
                 "sorted": true}""");
        return new Load(
                1024,
                DeclaredCores.draw(seed),
                false,
                List.of(
                        new Client(Language.GO, new Route(false, false, false), Load.FAST, burst),
                        new Client(Language.PYTHON, new Route(false, false, true), 20 * MEGABIT, lists),
                        new Client(Language.JAVA, new Route(false, true, false), Load.FAST, proxied)));
    }

    private List<Client> clients() {
        Language[] languages = Language.values();
        int firstLanguage = random.nextInt(languages.length);
        // With uneven weights, one connection often has most of the load.
        int[] weights = IntStream.range(0, random.nextInt(3, 6))
                .map(i -> oneOf(1, 1, 10))
                .toArray();
        double total = IntStream.of(weights).sum();
        Route proxy = route(random.nextBoolean());
        List<Client> clients = new ArrayList<>();
        for (int i = 0; i < weights.length; i++) {
            Route route = random.nextBoolean() ? proxy : route(false);
            int link = oneOf(Load.FAST, Load.FAST, SLOWEST_LINK, 100 * MEGABIT);
            Job job = job("/client-" + i + "/", weights[i] / total, link);
            clients.add(new Client(languages[(firstLanguage + i) % languages.length], route, link, job));
        }
        return List.copyOf(clients);
    }

    private Route route(boolean proxied) {
        return new Route(catchesUp && random.nextBoolean(), proxied, random.nextBoolean());
    }

    private Job job(String prefix, double share, int link) {
        int rounds = oneOf(1, 2);
        int linkBytes = link == Load.FAST ? Integer.MAX_VALUE : link * LINK_SECONDS;
        int burstValueBytes = oneOf(50_000, 500_000, 1_400_000);
        // A large value comes back twice: in a response and in an event.
        int burst = roundUp(Math.min(share * burstBytes, linkBytes / 2.0) / burstValueBytes);
        int lists = oneOf(1, 1, 4, 20);
        // Lists always fill the slowest link, so that renewals and events compete with them.
        double listedBytes = link == SLOWEST_LINK ? linkBytes : Math.min(share * listBytes, linkBytes);
        int listKeys = roundUp(listedBytes / lists / listValueBytes);
        return new Job(
                prefix,
                roundUp(share * leases),
                ttlSeconds,
                roundUp(share * watchers),
                rounds,
                burst,
                burstValueBytes,
                lists,
                listKeys,
                listValueBytes,
                random.nextInt(3) == 0);
    }

    private int lightOrHeavy(int light, int heaviest) {
        return random.nextBoolean() ? light : random.nextInt(heaviest / 3, heaviest);
    }

    private int oneOf(int... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static int roundUp(double count) {
        return (int) Math.ceil(count);
    }
}
