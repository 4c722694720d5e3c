/**
 * The loggers of the embedded jar. The build points all of its classes at {@link dev.cairn.logging.Loggers} instead of
 * SLF4J's factory; see the relocations in {@code pom.xml}.
 */
@NullMarked
package dev.cairn.logging;

import org.jspecify.annotations.NullMarked;
