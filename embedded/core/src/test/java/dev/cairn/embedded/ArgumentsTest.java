package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.AsyncEtcdClient;
import dev.cairn.client.Compare;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.WatchOption;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.engine.Connection;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node stops when the client's own code throws. So no argument may get that far. */
@Tag("slow")
@Timeout(120)
@SuppressWarnings("NullAway") // Null is one of the arguments.
class ArgumentsTest {
    private static final Duration SHORT = Duration.ofMillis(200);
    private static final Duration LONGEST = Duration.ofSeconds(Long.MAX_VALUE, 999_999_999);

    private static List<Supplier<?>> valuesOf(Class<?> type) {
        Map<Class<?>, List<Supplier<?>>> values = Map.of(
                String.class,
                List.of(() -> "", () -> "\0", () -> "\ud800", () -> "\udcff", () -> "key"),
                long.class,
                List.of(() -> Long.MIN_VALUE, () -> 0L, () -> Long.MAX_VALUE),
                Duration.class,
                List.of(() -> Duration.ofSeconds(Long.MIN_VALUE), () -> Duration.ZERO, () -> LONGEST),
                KeyRange.class,
                List.of(() -> KeyRange.key(""), () -> KeyRange.between("b", "a"), () -> KeyRange.prefix("\udcff")),
                Query.class,
                List.of(
                        () -> Query.of(null),
                        () -> Query.key("").oldest(),
                        () -> Query.prefix("").atRevision(Long.MAX_VALUE),
                        () -> Query.of(KeyRange.between("b", "a")).limit(Integer.MAX_VALUE)),
                Op.Put.class,
                List.of(() -> Op.put("", ""), () -> Op.put("key", "").expireAfter(LONGEST)),
                Txn.class,
                List.of(
                        Txn::of,
                        () -> Txn.of(new Op.Get(null)),
                        () -> Txn.of(new Op.Delete(null)),
                        () -> Txn.when(new Compare.OfField("key", null, null, 0)),
                        () -> Txn.of(Op.put("key", "").expireAfter(LONGEST), Op.put("key", ""))),
                WatchOption[].class,
                List.of(() -> new WatchOption[0], () -> new WatchOption[] {null}),
                Consumer.class,
                List.of(() -> (Consumer<Object>) ignored -> {}),
                Runnable.class,
                List.of(() -> (Runnable) () -> {}));
        List<Supplier<?>> all = new ArrayList<>(values.getOrDefault(type, List.of()));
        if (!type.isPrimitive()) {
            all.add(() -> null);
        }
        return all;
    }

    @Test
    void shouldKeepTheClientRunningWhateverItIsGiven() throws Exception {
        Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
        int calls = 0;
        try (EmbeddedEtcd etcd = EmbeddedEtcd.start()) {
            Connection connection =
                    new Connection(etcd.member(0)::port, false, 1 << 24, System::nanoTime, failures::add);
            EtcdClient client = new BlockingClient(connection);
            for (EtcdClient each :
                    List.of(client, client.withSessionTtl(LONGEST).withTimeout(LONGEST))) {
                for (Method method : EtcdClient.class.getMethods()) {
                    calls += callWithAll(connection, each, method, List.of());
                    assertThat(failures).as("after %s", method).isEmpty();
                }
                for (Method method : AsyncEtcdClient.class.getMethods()) {
                    calls += callWithAll(connection, each.async(), method, List.of());
                    assertThat(failures).as("after %s", method).isEmpty();
                }
            }
            connection.close(SHORT);
        }
        assertThat(calls).isGreaterThan(1000);
    }

    private static int callWithAll(Connection connection, Object target, Method method, List<Supplier<?>> chosen)
            throws IllegalAccessException {
        if (Modifier.isStatic(method.getModifiers())) {
            return 0;
        }
        if (chosen.size() < method.getParameterCount()) {
            int calls = 0;
            for (Supplier<?> next : valuesOf(method.getParameterTypes()[chosen.size()])) {
                calls += callWithAll(
                        connection,
                        target,
                        method,
                        Stream.concat(chosen.stream(), Stream.of(next)).toList());
            }
            return calls;
        }
        try {
            Object result =
                    method.invoke(target, chosen.stream().map(Supplier::get).toArray());
            if (result instanceof CompletableFuture<?> future) {
                future.exceptionally(failure -> null).join();
            }
        } catch (NullPointerException | InvocationTargetException e) {
            // The caller may get any exception.
        }
        // A read lets what the call has started take its first steps. The reset then frees its locks.
        new BlockingClient(connection).get("key");
        connection.reset(Duration.ofSeconds(10));
        return 1;
    }
}
