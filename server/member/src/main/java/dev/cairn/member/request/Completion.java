package dev.cairn.member.request;

import dev.cairn.proto.EtcdError;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Receives the outcome of a request. Exactly one of {@code complete} and {@code fail} is called, once, on the thread
 * that learns the outcome. Neither may block.
 */
public interface Completion<T> {
    void complete(T value);

    void fail(EtcdError error);

    /** Whether the caller has given up waiting. Work that has not begun may then be dropped. Any thread. */
    default boolean isAbandoned() {
        return false;
    }

    /** Returns a completion that passes the outcome to one of two functions. */
    static <T> Completion<T> of(Consumer<? super T> onValue, Consumer<? super EtcdError> onError) {
        return of(onValue, onError, () -> false);
    }

    /** Like {@link #of(Consumer, Consumer)}, for a caller that may give up waiting. */
    static <T> Completion<T> of(
            Consumer<? super T> onValue, Consumer<? super EtcdError> onError, BooleanSupplier abandoned) {
        return new Completion<>() {
            @Override
            public void complete(T value) {
                onValue.accept(value);
            }

            @Override
            public void fail(EtcdError error) {
                onError.accept(error);
            }

            @Override
            public boolean isAbandoned() {
                return abandoned.getAsBoolean();
            }
        };
    }

    /**
     * Returns the completion of a step that precedes this outcome. Its value goes to {@code next}, which leads to this
     * completion. If the step fails, so does this completion, and the step is abandoned when this completion is.
     */
    default <U> Completion<U> after(Consumer<? super U> next) {
        Completion<T> last = this;
        return new Completion<>() {
            @Override
            public void complete(U value) {
                next.accept(value);
            }

            @Override
            public void fail(EtcdError error) {
                last.fail(error);
            }

            @Override
            public boolean isAbandoned() {
                return last.isAbandoned();
            }
        };
    }
}
