package dev.cairn.it.past;

import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;

/** Calls to one member, as root if authentication is enabled. Each attempt has its own connection. Stateless. */
final class Calls {
    static final Duration LIMIT = Duration.ofSeconds(60);
    static final String ROOT = "root";
    static final String PASSWORD = "secret";

    /** What a cluster responds to a change that it has made already. */
    private static final Set<Status.Code> REFUSALS =
            Set.of(Status.Code.FAILED_PRECONDITION, Status.Code.NOT_FOUND, Status.Code.OUT_OF_RANGE);

    /** A request that went to a former leader is lost, and is repeated sooner than the server would give up. */
    private static final Duration ATTEMPT_LIMIT = Duration.ofSeconds(3);

    private Calls() {}

    /** Repeats the calls until they succeed. */
    static <T> T call(ServerProcess member, Function<StubClient, T> calls) {
        return call(member, Calls::token, calls);
    }

    /** @param login returns the token for the calls, if they need one */
    static <T> T call(
            ServerProcess member, Function<StubClient, Optional<String>> login, Function<StubClient, T> calls) {
        AtomicReference<T> result = new AtomicReference<>();
        eventually(() -> {
            try (StubClient client = StubClient.of(member).withDeadline(ATTEMPT_LIMIT)) {
                result.set(
                        calls.apply(login.apply(client).map(client::withToken).orElse(client)));
            } catch (StatusRuntimeException e) {
                throw new AssertionError(e.getMessage() + "\n" + member.logTail(), e);
            }
        });
        return Objects.requireNonNull(result.get());
    }

    /** Repeats a change until the cluster has made or refused it. An attempt that timed out may have made it. */
    static void change(ServerProcess member, Consumer<StubClient> change) {
        call(member, client -> {
            try {
                change.accept(client);
            } catch (StatusRuntimeException e) {
                if (!REFUSALS.contains(e.getStatus().getCode())) {
                    throw e;
                }
            }
            return client;
        });
    }

    static void eventually(Runnable assertion) {
        await().atMost(LIMIT)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(50))
                .untilAsserted(assertion::run);
    }

    /** Logs in as root. There is no token if authentication is not enabled. */
    static Optional<String> token(StubClient client) {
        try {
            return Optional.of(client.logIn(ROOT, PASSWORD));
        } catch (StatusRuntimeException e) {
            if (!String.valueOf(e.getMessage()).contains("authentication is not enabled")) {
                throw e;
            }
            return Optional.empty();
        }
    }
}
