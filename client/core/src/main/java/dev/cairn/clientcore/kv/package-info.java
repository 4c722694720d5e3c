/** Reads, writes and transactions: their messages, the common calls, and the pages of a long range. */
@NullMarked
package dev.cairn.clientcore.kv;

import org.jspecify.annotations.NullMarked;
