package dev.cairn.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.Seed;
import dev.cairn.testing.Volume;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: concurrent writes have the replies and events that they would have one at a time.
 *
 * <p>Method: clients of several members write to one key or one queue, beside v3 clients, while proposals are reordered
 * and refused. Then a single client repeats the requests on a new store, in the order of their indexes.
 */
class ConcurrentWritesTest {
    private static final int WRITES = 120;
    private static final String EVENTS = "/?wait=true&recursive=true&stream=true&waitIndex=1";
    private static final Pattern NAME = Pattern.compile("\\d{20}");

    private static final List<String> TO_A_KEY = List.of(
            "PUT /d/a?value=VALUE",
            "PUT /d/a?value=VALUE&ttl=TTL",
            "PUT /d/a?refresh=true&ttl=TTL",
            "PUT /d/a?prevExist=true&value=VALUE",
            "PUT /d/a?prevExist=true&value=VALUE&ttl=TTL",
            "PUT /d/a?prevExist=true&refresh=true&ttl=TTL",
            "PUT /d/a?prevExist=false&value=VALUE",
            "PUT /d/a?prevValue=1&value=VALUE",
            "PUT /d/a?prevIndex=INDEX&value=VALUE",
            "DELETE /d/a?prevValue=1",
            "DELETE /d?dir=true",
            "DELETE /d?recursive=true",
            "PUT /other?value=VALUE");

    private static final List<String> TO_A_QUEUE = List.of(
            "POST /d?value=VALUE",
            "POST /d?value=VALUE&ttl=TTL",
            "POST /d?dir=true",
            "PUT /d?prevExist=true&dir=true&ttl=TTL",
            "PUT /d?prevExist=true&dir=true",
            "PUT /other?value=VALUE");

    @Test
    void shouldWriteToAKeyAsIfOneAtATime() {
        Seed.forEach(4, random -> new History(random, TO_A_KEY).check());
    }

    @Test
    void shouldAppendToAQueueAsIfOneAtATime() {
        Seed.forEach(2, random -> new History(random, TO_A_QUEUE).check());
    }

    @Test
    @Tag("slow")
    void shouldWriteAsIfOneAtATimeInManyHistories() {
        Seed.forEach(
                Volume.of(120), random -> new History(random, random.nextBoolean() ? TO_A_KEY : TO_A_QUEUE).check());
    }

    private record Write(String method, String target, long arrival, long revisionBefore, Reply.Complete reply) {
        boolean succeeded() {
            return reply.status() < 300;
        }

        /** The revision that the write has seen. */
        long decidedAt() {
            return reply.index() - (succeeded() ? 1 : 0);
        }
    }

    private static final class History {
        private final Random random;
        private final List<String> requests;
        private final int members;
        private final ModelCluster cluster;
        private final List<Write> writes = new ArrayList<>();
        private final Map<Long, String> v3Writes = new HashMap<>();
        private int started;

        History(Random random, List<String> kinds) {
            this.random = random;
            requests = kinds.stream()
                    .filter(kind -> kind.equals(kinds.get(0)) || random.nextBoolean())
                    .toList();
            members = 1 + random.nextInt(3);
            cluster = new ModelCluster(members);
            int rarity = 2 + random.nextInt(20);
            cluster.extraTicks = () -> random.nextInt(rarity) == 0 ? random.nextInt(24) : 0;
            cluster.refuses = () -> random.nextInt(50) == 0;
        }

        void check() {
            for (int client = 2 + random.nextInt(30); client > 0; client--) {
                repeat(client % members);
            }
            cluster.runUntil(() -> writes.size() == WRITES && cluster.isIdle());
            assertThat(cluster.store.openWatches()).isZero();
            writes.removeIf(write -> write.reply().body().contains("\"cause\":\"refused\""));
            writes.sort(Comparator.comparingLong(Write::decidedAt).thenComparing(Write::succeeded));
            checkNames();

            Session serial = replay();
            assertThat(withoutNames(String.join("\n", cluster.session.await(EVENTS).events)))
                    .isEqualTo(withoutNames(String.join("\n", serial.await(EVENTS).events)));
            assertThat(withoutNames(cluster.session.get("/?recursive=true")))
                    .isEqualTo(withoutNames(serial.get("/?recursive=true")));
            assertThat(cluster.store.leases()).hasSameSizeAs(serial.store.leases());
        }

        private void repeat(int member) {
            if (started++ >= WRITES) {
                return;
            }
            cluster.store.beforeNextWrite(this::writeWithV3);
            long revision = cluster.store.revision();
            String[] request = requests.get(random.nextInt(requests.size()))
                    .replace("VALUE", Integer.toString(random.nextInt(3)))
                    .replace("TTL", Integer.toString(100 + started))
                    .replace("INDEX", Long.toString(revision))
                    .split(" ", 2);
            var reply = cluster.start(member, request[0], request[1]);
            long arrival = cluster.session.wallNanos();
            var _ = reply.thenAccept(complete -> {
                writes.add(new Write(request[0], request[1], arrival, revision, complete));
                cluster.after(random.nextInt(3)).execute(() -> repeat(member));
            });
        }

        private void writeWithV3() {
            String file = NodeLayout.file("/d/a").toStringUtf8();
            while (random.nextInt(3) == 0) {
                String key = random.nextInt(5) == 0 && cluster.store.keys().contains(file) ? file : "other";
                cluster.store.put(key, "v3");
                v3Writes.put(cluster.store.revision(), key);
            }
        }

        private void checkNames() {
            long last = 0;
            for (Write write : writes) {
                Matcher name = NAME.matcher(write.reply().body());
                if (name.find()) {
                    assertThat(Long.parseLong(name.group()))
                            .isBetween(last + 1, write.reply().index());
                    last = Long.parseLong(name.group());
                }
            }
        }

        private Session replay() {
            Session serial = new Session();
            for (Write write : writes) {
                assertThat(write.decidedAt()).as("%s", write).isGreaterThanOrEqualTo(write.revisionBefore());
                advance(serial, write.decidedAt(), write.arrival());
                assertThat(withoutNames(write.reply().status() + " "
                                + write.reply().body().strip()))
                        .as("%s", write)
                        .isEqualTo(withoutNames(serial.send(write.method(), write.target(), "")));
            }
            advance(serial, cluster.store.revision(), cluster.session.wallNanos());
            return serial;
        }

        /** Repeats the writes of v3 clients, and fills the revisions that tickets have taken. */
        private void advance(Session serial, long revision, long wallNanos) {
            while (serial.store.revision() < revision) {
                serial.store.put(v3Writes.getOrDefault(serial.store.revision() + 1, "other"), "v3");
            }
            serial.pass(Duration.ofNanos(wallNanos - serial.wallNanos()));
        }

        private static String withoutNames(String text) {
            return NAME.matcher(text).replaceAll("NAME");
        }
    }
}
