package dev.cairn.client;

import java.util.List;
import java.util.stream.Stream;

/**
 * Operations that run at one revision: the first list if all conditions hold, otherwise the second.
 *
 * <pre>{@code
 * client.commit(Txn.when(Compare.absent("/owner")).then(Op.put("/owner", "a"))).succeeded()
 * }</pre>
 */
public record Txn(List<Compare> conditions, List<Op> success, List<Op> failure) implements TxnStep {
    /** Copies the lists. */
    public Txn {
        conditions = List.copyOf(conditions);
        success = List.copyOf(success);
        failure = List.copyOf(failure);
    }

    /** Returns a transaction that runs these operations without a condition. */
    public static Txn of(Op... operations) {
        return when().then(operations);
    }

    /** Begins a transaction with these conditions. */
    public static Txn when(Compare... conditions) {
        return new Txn(List.of(conditions), List.of(), List.of());
    }

    /** Adds operations for the case that all conditions hold. */
    public Txn then(Op... operations) {
        return new Txn(conditions, joined(success, operations), failure);
    }

    /** Adds operations for the case that a condition does not hold. */
    public Txn otherwise(Op... operations) {
        return new Txn(conditions, success, joined(failure, operations));
    }

    private static List<Op> joined(List<Op> first, Op[] more) {
        return Stream.concat(first.stream(), Stream.of(more)).toList();
    }
}
