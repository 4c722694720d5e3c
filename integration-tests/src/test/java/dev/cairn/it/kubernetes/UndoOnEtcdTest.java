package dev.cairn.it.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.cairn.it.process.Programs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: on the real etcd under a real kube-apiserver, deleted objects return from the backups of a replica, after etcd
 * has compacted them. Watchers see that, and no other write is lost.
 */
@Tag("long")
@Tag("mixes")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class UndoOnEtcdTest {
    private static final List<String> KINDS = List.of("configmaps", "secrets");
    private static final int OBJECTS = 10;

    @Test
    void shouldBringBackTheObjectsOfANamespace(@TempDir Path directory) throws IOException {
        try (ControlPlane plane = ControlPlane.start(directory, List.of(Programs.real()))) {
            String backups = plane.addReplica();
            ApiClient api = plane.api();
            create(api, "/api/v1/namespaces", "shop");
            create(api, "/api/v1/namespaces", "other");
            Map<String, List<JsonObject>> before = new HashMap<>();
            for (String kind : KINDS) {
                IntStream.range(0, OBJECTS).forEach(number -> create(api, all("shop", kind), "o" + number));
                before.put(kind, objects(api, all("shop", kind)));
            }
            Instant time = Instant.now();
            KINDS.forEach(kind -> api.delete(all("shop", kind)).expect(200));
            String revision = create(api, all("other", "configmaps"), "first")
                    .getAsJsonObject("metadata")
                    .get("resourceVersion")
                    .getAsString();
            plane.etcdctl(plane.members().getFirst(), "compact", revision).success();
            create(api, all("other", "configmaps"), "second");

            for (String kind : KINDS) {
                plane.awaitThat(
                        "the deletion in the log",
                        () -> plane.etcdutl("log", "/registry/", "--since=1h", backups)
                                .success()
                                .contains(" 0 " + " ".repeat(8) + OBJECTS + "  /registry/" + kind + "/shop/"));
                try (ApiClient.Watch watch = api.watch(all("shop", kind), revision)) {
                    assertThat(plane.etcdutl(
                                            "undo",
                                            "/registry/" + kind + "/shop/",
                                            "--to-time=" + time,
                                            backups,
                                            "--yes")
                                    .success())
                            .contains("as in the backups", OBJECTS + " written, at once");
                    assertThat(watch.await(OBJECTS))
                            .allMatch(event -> event.get("type").getAsString().equals("ADDED"));
                }
                assertThat(objects(api, all("shop", kind))).isEqualTo(before.get(kind));
            }
            assertThat(objects(api, all("other", "configmaps"))).hasSize(2);
            assertThat(plane.etcdutl("doctor").out()).contains("replica").doesNotContain("backups");
        }
    }

    private static String all(String namespace, String kind) {
        return "/api/v1/namespaces/" + namespace + "/" + kind;
    }

    private static JsonObject create(ApiClient api, String all, String name) {
        return api.post(all, "{\"metadata\": {\"name\": \"" + name + "\"}, \"data\": {\"key\": \"dmFsdWU=\"}}")
                .expect(201);
    }

    /** Without their resource versions, which an undo raises. */
    private static List<JsonObject> objects(ApiClient api, String all) {
        List<JsonObject> items = api.get(all).expect(200).getAsJsonArray("items").asList().stream()
                .map(JsonElement::getAsJsonObject)
                .toList();
        items.forEach(item -> item.getAsJsonObject("metadata").remove("resourceVersion"));
        return items;
    }
}
