package dev.cairn.it.names;

import dev.cairn.testing.dns.NameServer.Conduct;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * A resolver's settings, and what is wrong with its name servers. Immutable.
 *
 * @param servers the conduct of each name server, in the order of {@code resolv.conf}
 * @param settings the other lines of that file
 * @param elsewhere the conduct of a healthy server for names outside the cluster's domain, and for reverse lookups
 * @param lasting whether the faults stay; otherwise they end a few seconds after the first query
 */
record Faults(List<Conduct> servers, List<String> settings, Conduct elsewhere, boolean lasting) {
    static final String SEARCH = "search other.test cluster.test";

    /** With this setting, the name servers ignore UDP. */
    static final String TCP_ONLY = "options use-vc";

    static Faults draw(Random random) {
        List<Conduct> servers = new ArrayList<>();
        for (int count = 1 + random.nextInt(3); servers.size() < count; ) {
            servers.add(pick(random, List.of(Conduct.values())));
        }
        boolean lasting = !servers.contains(Conduct.STALE) && random.nextInt(3) > 0;
        if (lasting) {
            servers.set(servers.size() - 1, pick(random, List.of(Conduct.HEALTHY, Conduct.HEALTHY, Conduct.SLOW)));
        }
        List<String> settings = List.of(
                pick(random, List.of("", "domain cluster.test", SEARCH)),
                "options" + pick(random, List.of("", " timeout:1", " timeout:2"))
                        + pick(random, List.of("", " attempts:1", " attempts:3"))
                        + pick(random, List.of("", " ndots:5"))
                        + pick(random, List.of("", "", " rotate", " single-request")));
        Conduct elsewhere = random.nextBoolean() ? Conduct.HEALTHY : pick(random, List.of(Conduct.values()));
        return new Faults(servers, settings, elsewhere, lasting);
    }

    static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Whether the search list has the cluster's domain. */
    boolean completesNames() {
        return settings.stream().anyMatch(line -> line.endsWith(" cluster.test"));
    }
}
