package dev.cairn.transport.profile;

import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import javax.management.JMException;

/**
 * The pages under {@code /debug/pprof/}. They have the addresses of Go's profiles and show the equivalents of a Java
 * process: thread stacks for {@code goroutine}, objects by class for {@code heap}, flight recordings for
 * {@code profile} and {@code trace}. Thread-safe.
 */
public final class ProfileHandlers {
    private static final String PREFIX = "/debug/pprof/";
    private static final Duration PROFILE_LENGTH = Duration.ofSeconds(30);
    private static final Duration TRACE_LENGTH = Duration.ofSeconds(1);
    private static final Duration LENGTH_MAX = Duration.ofHours(1);
    private static final String INDEX = """
            <html>
            <head>
            <title>/debug/pprof/</title>
            </head>
            <body>
            /debug/pprof/
            <p>Types of profiles available:</p>
            <ul>
            <li><a href='goroutine'>goroutine</a>: stacks of all threads</li>
            <li><a href='mutex'>mutex</a>, <a href='block'>block</a>: the same, with the locks that they hold and wait for</li>
            <li><a href='threadcreate'>threadcreate</a>: names and states of all threads</li>
            <li><a href='heap'>heap</a>, <a href='allocs'>allocs</a>: objects by class; with gc=1 after a full collection</li>
            <li><a href='profile'>profile</a>: recording of the JDK's flight recorder, settings "profile", 30 seconds or as many as the
            parameter seconds says; for JDK Mission Control or the command jfr</li>
            <li><a href='trace'>trace</a>: the same with settings "default", 1 second</li>
            <li><a href='cmdline'>cmdline</a>: the program and the names of its flags</li>
            </ul>
            </body>
            </html>
            """;

    private final Executor executor;
    private final FlightRecorder recorder;
    private final List<String> commandLine = FlagNames.ofProcess();

    /** @param executor runs slow reports; one thread is enough */
    public ProfileHandlers(Executor executor) {
        this.executor = executor;
        this.recorder = new FlightRecorder(executor);
    }

    private interface Report {
        String make() throws JMException;
    }

    /** Adds the pages. */
    public void addTo(Router router) {
        router.under(
                PREFIX,
                request -> CompletableFuture.completedFuture(
                        request.path().equals(PREFIX)
                                ? ok("text/html; charset=utf-8", INDEX)
                                : HttpResponse.plain(404, "Unknown profile\n")));
        report(router, "goroutine", request -> () -> Diagnostics.threads(false));
        report(router, "block", request -> () -> Diagnostics.threads(true));
        report(router, "mutex", request -> () -> Diagnostics.threads(true));
        report(router, "threadcreate", request -> ProfileHandlers::threadNames);
        report(router, "heap", request -> () -> Diagnostics.heap(wantsCollection(request)));
        report(router, "allocs", request -> () -> Diagnostics.heap(wantsCollection(request)));
        add(router, "cmdline", request -> done(ok("text/plain; charset=utf-8", String.join("\0", commandLine))));
        add(router, "symbol", request -> done(ok("text/plain; charset=utf-8", "num_symbols: 0\n")));
        add(router, "profile", request -> recording(request, "profile", PROFILE_LENGTH));
        add(router, "trace", request -> recording(request, "default", TRACE_LENGTH));
    }

    private static void add(Router router, String name, HttpHandler ok) {
        router.any(PREFIX + name, ok);
    }

    private static CompletionStage<HttpResponse> done(HttpResponse response) {
        return CompletableFuture.completedFuture(response);
    }

    private static HttpResponse ok(String type, String text) {
        return HttpResponse.of(200, type, text.getBytes(StandardCharsets.UTF_8))
                .with("X-Content-Type-Options", "nosniff");
    }

    private interface Reports {
        Report of(HttpRequest request);
    }

    private void report(Router router, String name, Reports reports) {
        add(router, name, request -> {
            Report report = reports.of(request);
            CompletableFuture<HttpResponse> response = new CompletableFuture<>();
            try {
                executor.execute(() -> response.complete(generate(report)));
            } catch (RejectedExecutionException e) {
                response.complete(HttpResponse.plain(503, "too many requests\n"));
            }
            return response;
        });
    }

    private static HttpResponse generate(Report report) {
        try {
            return ok("text/plain; charset=utf-8", report.make());
        } catch (JMException | RuntimeException | LinkageError e) {
            return HttpResponse.plain(501, "not supported by this Java runtime: " + e + "\n");
        }
    }

    private static boolean wantsCollection(HttpRequest request) {
        List<String> values = request.parameters().getOrDefault("gc", List.of());
        return !values.isEmpty()
                && !values.getFirst().isEmpty()
                && !values.getFirst().equals("0");
    }

    private static String threadNames() {
        StringBuilder lines = new StringBuilder();
        Thread.getAllStackTraces().keySet().stream()
                .map(thread ->
                        thread.getName() + "\t" + thread.getState() + (thread.isDaemon() ? "\tdaemon" : "") + "\n")
                .sorted()
                .forEach(lines::append);
        return lines.toString();
    }

    private CompletionStage<HttpResponse> recording(HttpRequest request, String settings, Duration usual) {
        FlightRecorder.Session session = recorder.record(settings, length(request, usual));
        if (session == null) {
            return done(HttpResponse.plain(500, "Could not enable profiling: a recording is already in progress\n"));
        }
        HttpConnection connection = request.connection();
        if (connection != null) {
            connection.whenLost(session::cancel);
            connection.endWithInput();
        }
        return session.file().handle((file, failure) -> {
            if (failure != null || file == null) {
                return HttpResponse.plain(500, "Could not enable profiling: " + failure + "\n");
            }
            return sent(file, connection);
        });
    }

    private static HttpResponse sent(Path file, @org.jspecify.annotations.Nullable HttpConnection connection) {
        try {
            FileBody body = new FileBody(file);
            if (connection != null) {
                connection.eventLoop().execute(() -> connection.whenLost(body::close));
            }
            return HttpResponse.streamed(200, body)
                    .with("Content-Type", "application/octet-stream")
                    .with("Content-Disposition", "attachment; filename=\"" + file.getFileName() + "\"")
                    .with("X-Content-Type-Options", "nosniff");
        } catch (IOException e) {
            return HttpResponse.plain(500, "Could not read the recording: " + e + "\n");
        }
    }

    private static Duration length(HttpRequest request, Duration usual) {
        List<String> values = request.parameters().getOrDefault("seconds", List.of());
        try {
            double seconds = values.isEmpty() ? 0 : Double.parseDouble(values.getFirst());
            if (!(seconds > 0)) {
                return usual;
            }
            Duration wanted = Duration.ofMillis((long) (Math.min(seconds, LENGTH_MAX.toSeconds()) * 1000));
            return wanted.compareTo(LENGTH_MAX) > 0 ? LENGTH_MAX : wanted;
        } catch (NumberFormatException e) {
            return usual;
        }
    }
}
