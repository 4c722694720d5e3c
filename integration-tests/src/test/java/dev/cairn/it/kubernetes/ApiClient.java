package dev.cairn.it.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.process.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Sends requests to kube-apiserver as its administrator. It uses curl, because a JVM cannot open a socket in another
 * network namespace. Immutable.
 */
public final class ApiClient {
    private static final Duration LIMIT = Duration.ofSeconds(90);

    /** A response. The status is 0 if there was none, and the body then has the reason. */
    public record Response(int status, String body) {
        /** The body; fails if the status is another. */
        public JsonObject expect(int expected) {
            assertThat(status).as(body).isEqualTo(expected);
            return JsonParser.parseString(body).getAsJsonObject();
        }
    }

    /** An open watch. Confined to one thread. */
    public static final class Watch implements AutoCloseable {
        private final Command curl;

        private Watch(Command curl) {
            this.curl = curl;
        }

        /** Waits for this many events, and returns all since the start of the watch. */
        public List<JsonObject> await(int count) {
            String text = curl.awaitLines(count, LIMIT);
            return text.substring(0, text.lastIndexOf('\n') + 1)
                    .lines()
                    .map(line -> JsonParser.parseString(line).getAsJsonObject())
                    .toList();
        }

        @Override
        public void close() {
            curl.kill();
        }
    }

    private final List<String> curl;
    private final String url;

    /** @param curl the command with its options for TLS */
    ApiClient(List<String> curl, String url) {
        this.curl = List.copyOf(curl);
        this.url = url;
    }

    public Response get(String path) {
        return send(path);
    }

    public Response post(String path, String json) {
        return send(path, "--json", json);
    }

    public Response put(String path, String json) {
        return send(path, "--request", "PUT", "--json", json);
    }

    public Response delete(String path) {
        return send(path, "--request", "DELETE");
    }

    /** Watches a collection for the changes after a resource version. */
    public Watch watch(String path, String resourceVersion) {
        return new Watch(Command.start(command(path + "?watch=true&resourceVersion=" + resourceVersion, "--no-buffer"))
                .input(""));
    }

    private Response send(String path, String... options) {
        List<String> command = command(path, options);
        command.addAll(List.of("--write-out", "\n%{http_code}"));
        Command.Result result = Command.run(command, LIMIT);
        if (result.exit() != 0) {
            return new Response(0, result.err());
        }
        int end = result.out().lastIndexOf('\n');
        return new Response(
                Integer.parseInt(result.out().substring(end + 1)), result.out().substring(0, end));
    }

    private List<String> command(String path, String... options) {
        List<String> command = new ArrayList<>(curl);
        // The server indents its JSON for the agent "curl", which would spread an event over many lines.
        command.addAll(List.of("--silent", "--show-error", "--noproxy", "*", "--user-agent", "cairn-test", url + path));
        command.addAll(List.of(options));
        return command;
    }
}
