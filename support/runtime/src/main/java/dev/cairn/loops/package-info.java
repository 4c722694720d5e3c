/**
 * Event loops, separate from the threads that run them: {@link dev.cairn.loops.Duty} is the work,
 * {@link dev.cairn.loops.DutyThread} runs it, and {@link dev.cairn.loops.Mailbox} is the bounded queue
 * through which other threads add work. {@code docs/internals/threads.md} describes the rules for all threads.
 */
@NullMarked
package dev.cairn.loops;

import org.jspecify.annotations.NullMarked;
