package dev.cairn.cluster.peer;

import dev.cairn.storage.install.IncomingSnapshots;
import dev.cairn.storage.snapshot.OutgoingSnapshots;

/** Sends and receives whole stores, for members that need log entries which were dropped. Thread-safe. */
public record SnapshotExchange(OutgoingSnapshots outgoing, IncomingSnapshots incoming) {}
