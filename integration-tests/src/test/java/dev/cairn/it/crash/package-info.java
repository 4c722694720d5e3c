/**
 * Servers whose process crashes, or whose files are damaged, while clients write.
 *
 * <p>Read first: {@link dev.cairn.it.crash.Writers} (clients that record acknowledged writes),
 * {@link dev.cairn.it.kit.WriteLedger} (the recorded writes, and the check of a store against them).
 *
 * <p>Threads: each writer has its own; the ledger is shared and thread-safe. The package knows the names of a server's
 * files but not their format.
 */
@NullMarked
package dev.cairn.it.crash;

import org.jspecify.annotations.NullMarked;
