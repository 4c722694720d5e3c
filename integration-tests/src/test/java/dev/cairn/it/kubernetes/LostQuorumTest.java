package dev.cairn.it.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: after {@code etcdutl recover}, a kube-apiserver that kept running forgets the objects that were lost. Method:
 * a copy of the only member's directory survives. It lacks the last writes, which the watch cache holds.
 */
@Tag("long")
@Tag("faults")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class LostQuorumTest {
    private static final String ALL = "/api/v1/namespaces/team/configmaps";

    /** Served from the cache as it is. */
    private static final String CACHED = ALL + "?resourceVersion=0";

    @Test
    void shouldStartTheWatchCacheAgain(@TempDir Path directory) throws IOException {
        try (ControlPlane plane = ControlPlane.start(directory, List.of(Programs.ours()))) {
            ApiClient api = plane.api();
            create(plane, "/api/v1/namespaces", "team");
            create(plane, ALL, "kept");
            ServerProcess survivor = plane.members().get(0);
            Path copy = directory.resolve("copy");
            survivor.signal("STOP");
            Command.run(
                            List.of("cp", "-a", survivor.dataDirectory().toString(), copy.toString()),
                            Duration.ofMinutes(1))
                    .success();
            survivor.signal("CONT");
            create(plane, ALL, "lost");
            awaitCached(plane, "kept", "lost");
            long before = version(api.get(CACHED).expect(200));
            survivor.kill();
            Files.move(copy, survivor.withoutData().dataDirectory());

            Etcdutl.ours("recover", "--yes", survivor.dataDirectory().toString())
                    .success();
            survivor.start();

            awaitCached(plane, "kept");
            assertThat(version(api.get(CACHED).expect(200))).isGreaterThan(before);
            // This makes the caches of controllers list again.
            try (ApiClient.Watch watch = api.watch(ALL, Long.toString(before))) {
                JsonObject error = watch.await(1).get(0).getAsJsonObject("object");
                assertThat(error.get("reason").getAsString()).isEqualTo("Expired");
            }
            create(plane, ALL, "new");
            awaitCached(plane, "kept", "new");
            plane.awaitReady();
        }
    }

    /** An attempt that fails may still have created the object. */
    private static void create(ControlPlane plane, String all, String name) {
        String object = "{\"metadata\": {\"name\": \"" + name + "\"}}";
        plane.awaitThat(
                "creation of " + name,
                () -> List.of(201, 409).contains(plane.api().post(all, object).status()));
    }

    private static void awaitCached(ControlPlane plane, String... names) {
        plane.awaitThat("the cache has " + List.of(names), () -> {
            ApiClient.Response list = plane.api().get(CACHED);
            return list.status() == 200
                    && list.expect(200).getAsJsonArray("items").asList().stream()
                            .map(item -> metadata(item.getAsJsonObject(), "name"))
                            .toList()
                            .equals(List.of(names));
        });
    }

    private static long version(JsonObject list) {
        return Long.parseLong(metadata(list, "resourceVersion"));
    }

    private static String metadata(JsonObject object, String field) {
        return object.getAsJsonObject("metadata").get(field).getAsString();
    }
}
