/**
 * Reads and writes JSON. {@link dev.cairn.json.JsonWriter} writes etcd's exact bytes. {@link dev.cairn.json.JsonSyntax}
 * checks a text with Gson, and {@link dev.cairn.json.JsonTree} reads it at once. Every object is confined to one
 * thread.
 */
@NullMarked
package dev.cairn.json;

import org.jspecify.annotations.NullMarked;
