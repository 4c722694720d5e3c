package dev.cairn.cluster.peer;

import dev.cairn.backup.OutgoingSnapshots;
import dev.cairn.backup.install.IncomingSnapshots;

/** Sends and receives whole stores, for members that need log entries which were dropped. Thread-safe. */
public record SnapshotExchange(OutgoingSnapshots outgoing, IncomingSnapshots incoming) {}
