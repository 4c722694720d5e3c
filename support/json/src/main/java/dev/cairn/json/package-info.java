/**
 * Reads JSON with the error messages of Go's library: {@link dev.cairn.json.JsonValues} splits and checks
 * the text, {@link dev.cairn.json.JsonTokens} reads one value. Both throw the caller's type of exception.
 */
@NullMarked
package dev.cairn.json;

import org.jspecify.annotations.NullMarked;
