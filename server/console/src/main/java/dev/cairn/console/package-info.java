/**
 * The web console. {@link dev.cairn.console.ConsoleHandler} serves its files, which are plain JavaScript modules
 * among this package's resources; {@code app.js} is the first to read. Knows no store: the page makes ordinary calls.
 */
@NullMarked
package dev.cairn.console;

import org.jspecify.annotations.NullMarked;
