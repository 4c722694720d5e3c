/**
 * Reads and writes JSON as etcd does. {@link dev.cairn.json.JsonWriter} writes it. {@link dev.cairn.json.JsonValues}
 * splits and checks a text, {@link dev.cairn.json.JsonTokens} reads one value in steps, and
 * {@link dev.cairn.json.JsonTree} reads it at once. The readers throw the caller's type of exception, with the messages
 * of Go's library. Every object is confined to one thread.
 */
@NullMarked
package dev.cairn.json;

import org.jspecify.annotations.NullMarked;
