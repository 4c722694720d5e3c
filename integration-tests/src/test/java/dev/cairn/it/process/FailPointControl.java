package dev.cairn.it.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** Sets the fail points of running servers over HTTP. Thread-safe. */
public final class FailPointControl {
    private static final HttpClient CLIENT = HttpClient.newHttpClient();
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private FailPointControl() {}

    /** Sends a request to the fail point port of a server; returns the code and the text of the response. */
    public static String call(ServerProcess server, String method, String path, String body) {
        return request(server, method, server.controlUrl() + "/" + path, body);
    }

    static String request(ServerProcess server, String method, String url, String body) {
        try {
            HttpResponse<String> answer = CLIENT.send(
                    HttpRequest.newBuilder(URI.create(url))
                            .method(method, HttpRequest.BodyPublishers.ofString(body))
                            .timeout(LIMIT)
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            return (answer.statusCode() + " " + answer.body()).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(method + " " + url + "\n" + server.logTail(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("Interrupted during " + method + " " + url, e);
        }
    }

    /** Sets a fail point. The request must be answered, regardless of what the fail point does. */
    public static void set(ServerProcess server, String name, String terms) {
        String answer = call(server, "PUT", name, terms);
        if (!answer.equals("204")) {
            throw new AssertionError("PUT /" + name + " " + terms + ": " + answer);
        }
    }

    public static void switchOff(ServerProcess server, String name) {
        String answer = call(server, "DELETE", name, "");
        if (!answer.equals("204")) {
            throw new AssertionError("DELETE /" + name + ": " + answer);
        }
    }
}
