package dev.cairn.client;

/** A step that a branch of a {@link NestedTxn} may contain. Immutable. */
public sealed interface TxnStep permits Op, Selection, Txn, NestedTxn {}
