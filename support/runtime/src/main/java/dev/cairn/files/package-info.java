/**
 * File operations that log, store and server need beyond the JDK: atomic and durable changes, large files that are
 * deleted without delaying writers, and the character set of text files.
 *
 * <p>Stateless, except {@link dev.cairn.files.RetiredFile}, which is confined to the thread that opened it.
 */
@NullMarked
package dev.cairn.files;

import org.jspecify.annotations.NullMarked;
