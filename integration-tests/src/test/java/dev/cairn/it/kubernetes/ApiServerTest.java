package dev.cairn.it.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: a real kube-apiserver works on three members, also after their failures. Method: the tests share one control
 * plane, and each has a Kubernetes namespace of its own. Config maps are served from the API server's watch cache.
 * Secrets and events have no cache, so each of their reads and watches reaches a member.
 *
 * <p>With {@code -Dcairn.bin} set to the real etcd, the same tests check their own expectations.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ApiServerTest {
    /** After a failure, single requests may fail until all connections are back. Only these tests repeat requests. */
    private static final int LAST = Integer.MAX_VALUE;

    private static final String CACHED = "configmaps";
    private static final String UNCACHED = "secrets";

    @AutoClose
    private static ControlPlane plane;

    private static ApiClient api;
    private static int namespaces;

    private String namespace;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        plane = ControlPlane.start(
                directory,
                Collections.nCopies(3, Programs.ours()),
                "--watch-cache-sizes=" + UNCACHED + "#0",
                "--event-ttl=3s");
        api = plane.api();
    }

    @BeforeEach
    void createNamespace() {
        namespace = "test-" + ++namespaces;
        createUntilDone("/api/v1/namespaces", namespace);
    }

    @ParameterizedTest
    @ValueSource(strings = {CACHED, UNCACHED})
    void shouldCreateUpdateDeleteAndWatch(String resource) {
        String all = path(resource);
        try (ApiClient.Watch watch = api.watch(all, version(api.get(all).expect(200)))) {
            JsonObject created = api.post(all, object("a")).expect(201);
            assertThat(text(api.post(all, object("a")).expect(409), "reason")).isEqualTo("AlreadyExists");

            JsonObject updated = api.put(all + "/a", labelled(created, "first")).expect(200);
            assertThat(text(api.put(all + "/a", labelled(created, "second")).expect(409), "reason"))
                    .isEqualTo("Conflict");
            assertThat(api.get(all + "/a").expect(200)).isEqualTo(updated);

            api.delete(all + "/a").expect(200);
            api.get(all + "/a").expect(404);

            List<JsonObject> events = watch.await(3);
            assertThat(changes(events)).containsExactly("ADDED a", "MODIFIED a", "DELETED a");
            assertThat(events.get(0).get("object")).isEqualTo(created);
            assertThat(events.get(1).get("object")).isEqualTo(updated);
            // The previous value of the deleted key.
            assertThat(text(events.get(2), "object", "metadata", "labels", "step"))
                    .isEqualTo("first");
        }
    }

    /** The cache must learn by a progress notification that it has missed nothing up to the latest revision. */
    @Test
    void shouldServeConsistentListsFromTheWatchCache() {
        long before = consistentListsFromCache();
        List<String> names = new ArrayList<>();
        for (String name : List.of("a", "b", "c", "d", "e")) {
            api.post(path(CACHED), object(name)).expect(201);
            names.add(name);
            JsonObject unrelated = api.post(path(UNCACHED), object(name)).expect(201);

            JsonObject list = api.get(path(CACHED)).expect(200);
            assertThat(names(list)).isEqualTo(names);
            assertThat(Long.parseLong(version(list))).isGreaterThanOrEqualTo(Long.parseLong(version(unrelated)));
        }
        assertThat(consistentListsFromCache()).isGreaterThanOrEqualTo(before + names.size());
    }

    @ParameterizedTest
    @ValueSource(strings = {CACHED, UNCACHED})
    void shouldListAllPagesAtOneRevision(String resource) {
        String all = path(resource);
        List.of("a", "b", "c", "d", "e")
                .forEach(name -> api.post(all, object(name)).expect(201));
        JsonObject first = api.get(all + "?limit=2").expect(200);
        api.delete(all + "/c").expect(200);
        api.post(all, object("f")).expect(201);

        JsonObject second = api.get(nextPage(all, first)).expect(200);
        JsonObject third = api.get(nextPage(all, second)).expect(200);

        assertThat(List.of(names(first), names(second), names(third)))
                .containsExactly(List.of("a", "b"), List.of("c", "d"), List.of("e"));
        assertThat(text(first, "metadata", "remainingItemCount")).isEqualTo("3");
        assertThat(List.of(version(second), version(third))).containsOnly(version(first));
        assertThat(third.getAsJsonObject("metadata").has("continue")).isFalse();
    }

    @Test
    void shouldExpireContinueTokensAndResourceVersionsByCompaction() {
        String all = path(UNCACHED);
        List.of("a", "b", "c").forEach(name -> api.post(all, object(name)).expect(201));
        JsonObject first = api.get(all + "?limit=2").expect(200);
        String exact = all + "?resourceVersionMatch=Exact&resourceVersion=" + version(first);
        api.post(all, object("d")).expect(201);
        String latest = version(api.post(all, object("e")).expect(201));
        assertThat(names(api.get(exact).expect(200))).containsExactly("a", "b", "c");

        plane.etcdctl(plane.members().get(0), "compact", latest).success();
        // After a linearizable read, a member has applied the compaction.
        plane.members().forEach(member -> plane.etcdctl(member, "get", "any").success());

        assertThat(text(api.get(exact).expect(410), "reason")).isEqualTo("Expired");
        JsonObject expired = api.get(nextPage(all, first)).expect(410);
        assertThat(text(expired, "reason")).isEqualTo("Expired");
        // The error has a token that continues at the latest revision.
        assertThat(names(api.get(nextPage(all, expired)).expect(200))).containsExactly("c", "d");
        try (ApiClient.Watch watch = api.watch(all, version(first))) {
            JsonObject event = watch.await(1).get(0);
            assertThat(text(event, "type")).isEqualTo("ERROR");
            assertThat(text(event, "object", "reason")).isEqualTo("Expired");
        }
    }

    @Test
    void shouldDeleteAnEventWhenItsLeaseExpires() {
        String all = path("events");
        try (ApiClient.Watch watch = api.watch(all, version(api.get(all).expect(200)))) {
            api.post(all, """
                    {"metadata": {"name": "a"}, "involvedObject": {"kind": "Pod", "namespace": "%s", "name": "p"}}
                    """.formatted(namespace)).expect(201);

            assertThat(changes(watch.await(2))).containsExactly("ADDED a", "DELETED a");
            api.get(all + "/a").expect(404);
        }
    }

    @Test
    void shouldStoreCustomResourcesAndDeleteThemWithTheirDefinition() {
        String definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
        String all = "/apis/example.com/v1/namespaces/" + namespace + "/stones";
        api.post(definitions, """
                {"metadata": {"name": "stones.example.com"},
                 "spec": {"group": "example.com", "scope": "Namespaced", "names": {"plural": "stones", "kind": "Stone"},
                          "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema":
                              {"type": "object", "properties": {"grams": {"type": "integer"}}}}}]}}
                """).expect(201);
        plane.awaitThat("the resource is served", () -> api.get(all).status() == 200);

        try (ApiClient.Watch watch = api.watch(all, version(api.get(all).expect(200)))) {
            api.post(all, """
                    {"apiVersion": "example.com/v1", "kind": "Stone", "metadata": {"name": "a"}, "grams": 700}
                    """).expect(201);
            assertThat(text(api.get(all + "/a").expect(200), "grams")).isEqualTo("700");
            assertThat(changes(watch.await(1))).containsExactly("ADDED a");
        }
        assertThat(keys("/registry/example.com/")).containsExactly("/registry/example.com/stones/" + namespace + "/a");

        String definition = definitions + "/stones.example.com";
        api.delete(definition).expect(200);
        plane.awaitThat("the definition is deleted", () -> api.get(definition).status() == 404);
        assertThat(keys("/registry/example.com/")).isEmpty();
    }

    @Test
    @Order(LAST)
    void shouldGoOnWithoutTheLeader() {
        ServerProcess leader = plane.awaitLeader();
        try {
            assertGoesOnAfter(leader::kill);
        } finally {
            if (!leader.isRunning()) {
                leader.start();
            }
        }
        String prefix = "/registry/" + UNCACHED + "/" + namespace + "/";
        assertThat(keys(leader, prefix)).containsExactly(prefix + "after", prefix + "before");
    }

    @Test
    @Order(LAST)
    void shouldGoOnAfterAllMembersWereKilled() {
        assertGoesOnAfter(() -> {
            plane.members().forEach(ServerProcess::kill);
            Parallel.forEach(plane.members(), ServerProcess::start);
        });
    }

    /** Writes succeed again, the cache follows them, and a watch resumes from before the failure without a gap. */
    private void assertGoesOnAfter(Runnable failure) {
        String start = version(getUntilDone(path(UNCACHED)));
        List.of(CACHED, UNCACHED).forEach(resource -> createUntilDone(path(resource), "before"));

        failure.run();

        for (String resource : List.of(CACHED, UNCACHED)) {
            createUntilDone(path(resource), "after");
            assertThat(names(getUntilDone(path(resource)))).containsExactly("after", "before");
        }
        // Resource version 0 is served from the cache as it is.
        plane.awaitThat(
                "the cache has both objects",
                () -> names(getUntilDone(path(CACHED) + "?resourceVersion=0")).equals(List.of("after", "before")));
        try (ApiClient.Watch watch = api.watch(path(UNCACHED), start)) {
            assertThat(changes(watch.await(2))).containsExactly("ADDED before", "ADDED after");
        }
        plane.awaitReady();
    }

    /** An attempt that fails may still have created the object. */
    private static void createUntilDone(String all, String name) {
        plane.awaitThat(
                "creation of " + all + "/" + name,
                () -> List.of(201, 409).contains(api.post(all, object(name)).status()));
    }

    private static JsonObject getUntilDone(String path) {
        ApiClient.Response[] last = new ApiClient.Response[1];
        plane.awaitThat("a response for " + path, () -> {
            last[0] = api.get(path);
            return last[0].status() == 200;
        });
        return last[0].expect(200);
    }

    private static long consistentListsFromCache() {
        return api.get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith("apiserver_watch_cache_consistent_read_total{")
                        && line.contains("resource=\"" + CACHED + "\"")
                        && line.contains("fallback=\"false\"")
                        && line.contains("success=\"true\""))
                .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }

    private static List<String> keys(String prefix) {
        return keys(plane.members().get(0), prefix);
    }

    private static List<String> keys(ServerProcess member, String prefix) {
        return plane.etcdctl(member, "get", "--prefix", "--keys-only", prefix)
                .success()
                .lines()
                .filter(line -> !line.isEmpty())
                .toList();
    }

    private String path(String resource) {
        return "/api/v1/namespaces/" + namespace + "/" + resource;
    }

    private static String nextPage(String all, JsonObject page) {
        return all + "?limit=2&continue=" + URLEncoder.encode(text(page, "metadata", "continue"), UTF_8);
    }

    private static String object(String name) {
        return "{\"metadata\": {\"name\": \"" + name + "\"}}";
    }

    /** The object with a label, and with its resource version as the condition of an update. */
    private static String labelled(JsonObject object, String step) {
        JsonObject labels = new JsonObject();
        labels.addProperty("step", step);
        JsonObject copy = object.deepCopy();
        copy.getAsJsonObject("metadata").add("labels", labels);
        return copy.toString();
    }

    private static List<String> names(JsonObject list) {
        return list.getAsJsonArray("items").asList().stream()
                .map(item -> text(item, "metadata", "name"))
                .toList();
    }

    private static List<String> changes(List<JsonObject> events) {
        return events.stream()
                .map(event -> text(event, "type") + " " + text(event, "object", "metadata", "name"))
                .toList();
    }

    private static String version(JsonObject object) {
        return text(object, "metadata", "resourceVersion");
    }

    private static String text(JsonElement root, String... fields) {
        JsonElement at = root;
        for (String field : fields) {
            at = at.getAsJsonObject().get(field);
            assertThat(at).as("%s in %s", field, root).isNotNull();
        }
        return at.getAsString();
    }
}
