package dev.cairn.it.parallel;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;

/** Runs one step for several items concurrently, each on its own thread. Thread-safe. */
public final class Parallel {
    private Parallel() {}

    /**
     * Returns the results in the order of the items. A failure is thrown only after all steps have ended, so that no
     * step starts a process after the test has cleaned up.
     */
    public static <T, R> List<R> map(Collection<T> items, Function<T, R> step) {
        List<CompletableFuture<R>> results = new ArrayList<>();
        for (T item : items) {
            results.add(CompletableFuture.supplyAsync(() -> step.apply(item), task -> new Thread(task).start()));
        }
        try {
            CompletableFuture.allOf(results.toArray(CompletableFuture[]::new)).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof AssertionError failure) {
                throw failure;
            }
            throw e;
        }
        return results.stream().map(CompletableFuture::join).toList();
    }

    /** Like {@link #map}, for a step without a result. */
    public static <T> void forEach(Collection<T> items, Consumer<T> step) {
        map(items, item -> {
            step.accept(item);
            return item;
        });
    }
}
