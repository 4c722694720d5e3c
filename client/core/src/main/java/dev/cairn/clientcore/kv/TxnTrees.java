package dev.cairn.clientcore.kv;

import dev.cairn.client.NestedTxn;
import dev.cairn.client.Page;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.client.TxnStep;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Walks nested transactions and their results. A leaf is a step that is no transaction. Stateless. */
public final class TxnTrees {
    private TxnTrees() {}

    public static NestedTxn of(Txn txn) {
        return new NestedTxn(txn.conditions(), List.copyOf(txn.success()), List.copyOf(txn.failure()));
    }

    /** Returns the step as a transaction. The result is empty for a leaf. */
    public static Optional<NestedTxn> subtree(TxnStep step) {
        if (step instanceof Txn flat) {
            return Optional.of(of(flat));
        }
        return step instanceof NestedTxn nested ? Optional.of(nested) : Optional.empty();
    }

    public static TxnResult flat(NestedTxn.Result result) {
        return new TxnResult(result.succeeded(), result.revision(), result.pages(), result.deleted());
    }

    /** Returns the leaves of all branches. Leaves that run together are in the order in which they run. */
    public static List<TxnStep> leaves(NestedTxn txn) {
        List<TxnStep> leaves = new ArrayList<>();
        for (List<TxnStep> branch : List.of(txn.success(), txn.failure())) {
            for (TxnStep step : branch) {
                subtree(step).ifPresentOrElse(inner -> leaves.addAll(leaves(inner)), () -> leaves.add(step));
            }
        }
        return leaves;
    }

    /** Visits the leaves of the branches that have run. */
    public static void forEachRun(NestedTxn txn, NestedTxn.Result result, Consumer<TxnStep> visitor) {
        Iterator<NestedTxn.Result> nested = result.nested().iterator();
        for (TxnStep step : result.succeeded() ? txn.success() : txn.failure()) {
            subtree(step)
                    .ifPresentOrElse(inner -> forEachRun(inner, nested.next(), visitor), () -> visitor.accept(step));
        }
    }

    public static NestedTxn mapLeaves(NestedTxn txn, UnaryOperator<TxnStep> change) {
        UnaryOperator<TxnStep> deep = step ->
                subtree(step).<TxnStep>map(inner -> mapLeaves(inner, change)).orElseGet(() -> change.apply(step));
        return new NestedTxn(
                txn.conditions(),
                txn.success().stream().map(deep).toList(),
                txn.failure().stream().map(deep).toList());
    }

    public static Stream<Page> pages(NestedTxn.Result result) {
        return Stream.concat(result.pages().stream(), result.nested().stream().flatMap(TxnTrees::pages));
    }

    public static NestedTxn.Result mapPages(NestedTxn.Result result, UnaryOperator<Page> change) {
        return new NestedTxn.Result(
                result.succeeded(),
                result.revision(),
                result.pages().stream().map(change).toList(),
                result.deleted(),
                result.nested().stream().map(inner -> mapPages(inner, change)).toList());
    }
}
