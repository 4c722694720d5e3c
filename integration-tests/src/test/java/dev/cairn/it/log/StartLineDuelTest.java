package dev.cairn.it.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: the first log line of a start has the same fields as etcd's. Method: the same flags for both servers; ports,
 * directories and build information are ignored.
 */
@Timeout(120)
class StartLineDuelTest {
    private static final Set<String> OWN = Set.of("ts", "caller", "git-sha", "go-version");

    @TempDir
    Path directory;

    private Map<String, String> fields(String name, Path program, String... flags) {
        try (ServerProcess server = ServerProcess.start(program, directory.resolve(name), flags)) {
            String line = server.log()
                    .lines()
                    .filter(each -> each.contains("\"msg\":\"starting an etcd server\""))
                    .findFirst()
                    .orElseThrow();
            JsonObject object = JsonParser.parseString(line).getAsJsonObject();
            Map<String, String> fields = new LinkedHashMap<>();
            for (Map.Entry<String, JsonElement> field : object.entrySet()) {
                if (!OWN.contains(field.getKey())) {
                    fields.put(
                            field.getKey(),
                            field.getValue()
                                    .toString()
                                    .replace(directory.resolve(name).toString(), "DIRECTORY")
                                    .replaceAll(":[0-9]{4,5}", ":PORT"));
                }
            }
            return fields;
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--snapshot-count=7 --v2-deprecation=gone --cors=*",
                "--auto-compaction-retention=90m --feature-gates=CompactHashCheck=true,LeaseCheckpoint=false "
                        + "--cors=http://a.example:80,http://b.example:80 --max-request-bytes=100000 --election-timeout=1500 --pre-vote=false",
                "--auto-compaction-mode=revision --auto-compaction-retention=1000 --quota-backend-bytes=100000000 "
                        + "--corrupt-check-time=1h --max-learners=2 --host-whitelist=localhost,127.0.0.1 --initial-cluster-token=other --cors=*"
            })
    void shouldLogTheSameFieldsAsEtcd(String flags) {
        Map<String, String> real = fields("real", Programs.real("etcd"), flags.split(" "));
        Map<String, String> ours = fields("ours", Programs.ours(), flags.split(" "));
        assertThat(ours.remove("java-version")).isNotNull();
        assertThat(ours).isEqualTo(real);
        assertThat(ours.keySet()).containsExactlyElementsOf(real.keySet());
    }
}
