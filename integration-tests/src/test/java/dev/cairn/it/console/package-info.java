/** The console in a real browser. */
@NullMarked
package dev.cairn.it.console;

import org.jspecify.annotations.NullMarked;
