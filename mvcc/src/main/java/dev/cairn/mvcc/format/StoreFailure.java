package dev.cairn.mvcc.format;

import dev.cairn.mvcc.DamagedStoreException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records the first failure of a store's backend. A failure is permanent. Thread-safe. */
public final class StoreFailure {
    private final Consumer<Throwable> onFailure;
    private final AtomicReference<@Nullable Throwable> cause = new AtomicReference<>();

    /** @param onFailure called once, with the first failure */
    public StoreFailure(Consumer<Throwable> onFailure) {
        this.onFailure = onFailure;
    }

    public @Nullable Throwable cause() {
        return cause.get();
    }

    /** Records a failure. From now on the store accepts no writes. */
    public void fail(Throwable failure) {
        if (cause.compareAndSet(null, failure)) {
            onFailure.accept(failure);
        }
    }

    /** Records damage as a failure. The caller throws the result. */
    public DamagedStoreException damaged(String damage) {
        DamagedStoreException failure = new DamagedStoreException(damage);
        fail(failure);
        return failure;
    }
}
