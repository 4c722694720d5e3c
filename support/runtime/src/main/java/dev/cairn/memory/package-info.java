/**
 * The memory plan of a member or proxy: everything whose size clients decide is counted in one of its accounts. Read
 * {@link dev.cairn.memory.MemoryUse} first, which is the table of the accounts. Then read
 * {@link dev.cairn.memory.MemoryQueue}, in which work waits for an account, and
 * {@link dev.cairn.memory.ResponseReservation}, the memory of one response. All other classes are thread-safe.
 */
@NullMarked
package dev.cairn.memory;

import org.jspecify.annotations.NullMarked;
