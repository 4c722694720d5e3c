package dev.cairn.client;

import java.util.List;
import java.util.stream.Stream;

/**
 * A {@link Txn} whose branches may also contain transactions and {@linkplain Selection selections}. All conditions, at
 * any depth, see the store as it was before the first operation.
 *
 * <pre>{@code
 * client.commitNested(NestedTxn.when(lock.held()).then(
 *         Op.put("/report", text),
 *         Txn.when(Compare.absent("/first")).then(Op.put("/first", text))));
 * }</pre>
 */
public record NestedTxn(List<Compare> conditions, List<TxnStep> success, List<TxnStep> failure) implements TxnStep {
    /** Protobuf parses 100 levels of messages, and each transaction takes two. */
    private static final int DEPTH_MAX = 40;

    /**
     * The result of one transaction of the tree.
     *
     * @param succeeded whether its own conditions held
     * @param revision the revision of the store after the outermost transaction
     * @param pages the results of its own reads and selections that ran, in their order
     * @param deleted the number of keys that its own operations deleted
     * @param nested the results of the transactions in the branch that ran, in their order
     */
    public record Result(boolean succeeded, long revision, List<Page> pages, long deleted, List<Result> nested) {
        /** Copies the lists. */
        public Result {
            pages = List.copyOf(pages);
            nested = List.copyOf(nested);
        }
    }

    /** Copies the lists, and refuses more than 40 levels. */
    public NestedTxn {
        conditions = List.copyOf(conditions);
        success = List.copyOf(success);
        failure = List.copyOf(failure);
        if (Math.max(depthOf(success), depthOf(failure)) >= DEPTH_MAX) {
            throw new IllegalArgumentException("transactions may be nested at most " + DEPTH_MAX + " deep");
        }
    }

    /** Returns a transaction that runs these steps without a condition. */
    public static NestedTxn of(TxnStep... steps) {
        return when().then(steps);
    }

    /** Begins a transaction with these conditions. */
    public static NestedTxn when(Compare... conditions) {
        return new NestedTxn(List.of(conditions), List.of(), List.of());
    }

    /** Adds steps for the case that all conditions hold. */
    public NestedTxn then(TxnStep... steps) {
        return new NestedTxn(conditions, joined(success, steps), failure);
    }

    /** Adds steps for the case that a condition does not hold. */
    public NestedTxn otherwise(TxnStep... steps) {
        return new NestedTxn(conditions, success, joined(failure, steps));
    }

    private static List<TxnStep> joined(List<TxnStep> first, TxnStep[] more) {
        return Stream.concat(first.stream(), Stream.of(more)).toList();
    }

    private static int depthOf(List<TxnStep> branch) {
        int depth = 0;
        for (TxnStep step : branch) {
            if (step instanceof NestedTxn inner) {
                depth = Math.max(depth, 1 + Math.max(depthOf(inner.success), depthOf(inner.failure)));
            } else if (step instanceof Txn) {
                depth = Math.max(depth, 1);
            }
        }
        return depth;
    }
}
