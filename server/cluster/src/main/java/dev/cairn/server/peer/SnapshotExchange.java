package dev.cairn.server.peer;

import dev.cairn.server.backup.OutgoingSnapshots;
import dev.cairn.server.install.IncomingSnapshots;

/** Sends and receives whole stores, for members that lag too far behind for log entries. Thread-safe. */
public record SnapshotExchange(OutgoingSnapshots outgoing, IncomingSnapshots incoming) {}
