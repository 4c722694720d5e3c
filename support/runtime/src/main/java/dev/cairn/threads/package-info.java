/** The thread pools of all modules, and the report of exhausted memory. Depends on the JDK only. */
@NullMarked
package dev.cairn.threads;

import org.jspecify.annotations.NullMarked;
