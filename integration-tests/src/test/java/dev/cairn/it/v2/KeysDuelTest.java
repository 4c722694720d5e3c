package dev.cairn.it.v2;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sends the same requests to an etcd 3.4 and to our server; indexes are mapped, everything else must be equal. */
@Timeout(600)
class KeysDuelTest {
    /** The maximum distance between the index of a wait and the current one; etcd 3.4 keeps a thousand events. */
    private static final int WINDOW = 300;

    /** A wait is cancelled if neither server has sent an event by then. */
    private static final Duration EVENT_WAIT = Duration.ofMillis(150);

    @TempDir
    Path directory;

    private ServerProcess theirProcess;
    private ServerProcess ourProcess;
    private V2Client theirs;
    private V2Client ours;
    private final Indexes indexes = new Indexes();

    @BeforeEach
    void start() {
        Path etcd = Etcd34.binary("etcd");
        theirProcess = ServerProcess.start(etcd, directory.resolve("theirs"), "--enable-v2");
        ourProcess = ServerProcess.start(Programs.ours(), directory.resolve("ours"), "--cors=*");
        theirs = new V2Client(theirProcess.clientUrl());
        ours = new V2Client(ourProcess.clientUrl());
    }

    @AfterEach
    void stop() {
        theirProcess.close();
        ourProcess.close();
    }

    @Test
    void shouldAnswerGeneratedRequestsAsEtcdDoes() throws Exception {
        compareGenerated(1000);
    }

    @Test
    @Tag("long")
    @Tag("fuzz")
    void shouldAnswerManyGeneratedRequestsAsEtcdDoes() throws Exception {
        compareGenerated(Integer.getInteger("cairn.v2.requests", 3000));
    }

    private void compareGenerated(int count) throws Exception {
        long seed = Seed.choose();
        System.out.println("KeysDuelTest " + Seed.replay(seed));
        Requests requests = new Requests(seed, indexes);
        int pending = 0;
        int told = 0;
        for (int i = 0; i < count; i++) {
            if (requests.nextIsWait()) {
                Requests.Request wait = requests.wait(WINDOW);
                if (compareWait(wait, requests, seed)) {
                    told++;
                } else {
                    pending++;
                }
            } else {
                compare(requests.next(), seed);
            }
        }
        assertThat(told)
                .as("waits that were told of something, beside %d that were not", pending)
                .isPositive();
        assertThat(indexes.known().size()).as("writes").isGreaterThan(count / 10);
    }

    private void compare(Requests.Request request, long seed) {
        V2Client.Response their = theirs.send(request.method(), request.theirs(), request.theirForm());
        V2Client.Response our = ours.send(request.method(), request.ours(), request.ourForm());
        String context = request + "\n" + their + "\n" + our + "\n" + Seed.replay(seed);
        assertThat(our.status()).as(context).isEqualTo(their.status());
        assertThat(our.headers().keySet()).as(context).isEqualTo(their.headers().keySet());
        assertThat(our.headers().get("content-type"))
                .as(context)
                .isEqualTo(their.headers().get("content-type"));
        assertThat(our.headers().get("allow"))
                .as(context)
                .isEqualTo(their.headers().get("allow"));
        assertThat(indexes.match(their.index(), our.index())).as(context).isEmpty();
        if (their.body().startsWith("{") || our.body().startsWith("{")) {
            assertThat(indexes.compare(their.body(), our.body())).as(context).isEmpty();
        } else {
            assertThat(our.body()).as(context).isEqualTo(their.body());
        }
    }

    /** Returns whether the wait received an event. */
    private boolean compareWait(Requests.Request request, Requests requests, long seed) throws Exception {
        V2Client.Wait their = theirs.await(request.theirs());
        V2Client.Wait our = ours.await(request.ours());
        for (int i = 0; i < 3; i++) {
            compare(requests.next(), seed);
        }
        long deadline = System.nanoTime() + EVENT_WAIT.toNanos();
        String theirEvent = event(their, deadline);
        String ourEvent = event(our, deadline);
        if (theirEvent == null && ourEvent == null) {
            their.cancel();
            our.cancel();
            return false;
        }
        String context = request + "\n" + theirEvent + "\n" + ourEvent + "\n" + Seed.replay(seed);
        if (theirEvent != null && onlyByName(request, theirEvent)) {
            our.cancel();
            return true;
        }
        theirEvent = theirEvent == null ? their.body().get(10, TimeUnit.SECONDS) : theirEvent;
        ourEvent = ourEvent == null ? our.body().get(10, TimeUnit.SECONDS) : ourEvent;
        assertThat(our.status()).as(context).isEqualTo(their.status());
        assertThat(indexes.compare(theirEvent, ourEvent)).as(context).isEmpty();
        return true;
    }

    private static @Nullable String event(V2Client.Wait wait, long deadlineNanos) throws Exception {
        try {
            return wait.body().get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return null;
        }
    }

    /**
     * Whether the event is one that only etcd sends: from its history, etcd reports the deletion of a directory to all
     * waits for paths that begin with its name, whether or not they are inside it. Our server reports it only to waits
     * for a node that existed.
     */
    private static boolean onlyByName(Requests.Request request, String event) {
        JsonObject json = JsonParser.parseString(event).getAsJsonObject();
        if (!json.has("prevNode") || !json.getAsJsonObject("prevNode").has("dir")) {
            return false;
        }
        String path = URLDecoder.decode(request.theirs().split("\\?", 2)[0], StandardCharsets.UTF_8);
        String key = json.getAsJsonObject("prevNode").get("key").getAsString();
        return json.get("action").getAsString().equals("delete") && path.startsWith(key) && !path.equals(key);
    }

    @Test
    @MostlyWaits
    void shouldSendExpiryEventsAsEtcdDoes() throws Exception {
        V2Client.Wait[] waits = new V2Client.Wait[6];
        int next = 0;
        for (V2Client client : List.of(theirs, ours)) {
            client.put("/dir/in/file", "value=1");
            // With an index, a wait gets its event even if the node expires before the wait begins.
            long file = client.put("/file", "value=x&ttl=2").index();
            waits[next++] = client.await("/file?wait=true&waitIndex=" + (file + 1));
            waits[next++] = client.await("/dir/in/file?wait=true");
            long dir = client.put("/dir?prevExist=true", "ttl=3").index();
            waits[next++] = client.await("/dir?wait=true&recursive=true&waitIndex=" + (dir + 1));
        }
        for (int i = 0; i < 3; i++) {
            JsonObject their = event(waits[i]);
            JsonObject our = event(waits[3 + i]);
            assertThat(our.get("action").getAsString()).isEqualTo("expire");
            assertThat(shape(our)).isEqualTo(shape(their));
        }
        for (V2Client client : List.of(theirs, ours)) {
            assertThat(client.get("/dir/in/file").status()).isEqualTo(404);
            // Contents of an expired directory do not reappear when the directory is created again.
            assertThat(client.put("/dir/other", "value=1").status()).isEqualTo(201);
            assertThat(client.get("/dir/in").status()).isEqualTo(404);
        }
    }

    private static JsonObject event(V2Client.Wait wait) throws Exception {
        return JsonParser.parseString(wait.body().get(30, TimeUnit.SECONDS)).getAsJsonObject();
    }

    private static String shape(JsonObject event) {
        return event.toString().replaceAll("\"\\d{4}-[^\"]*Z\"", "TIME").replaceAll("Index\":\\d+", "Index\":N");
    }
}
