/**
 * Returns free pages of the store to the file system, on request and at start.
 *
 * <p>{@link dev.cairn.member.defragment.Defragmentation} decides whether to defragment and logs the result; the store
 * does the work. One call at a time, on a thread that may block until the whole store is copied.
 */
@NullMarked
package dev.cairn.member.defragment;

import org.jspecify.annotations.NullMarked;
