/**
 * Lets independent waits of the tests overlap: {@link dev.cairn.it.parallel.MostlyWaits} for whole tests, and
 * {@link dev.cairn.it.parallel.Parallel} for steps within a test. Work that needs the CPU gains nothing from either.
 */
@NullMarked
package dev.cairn.it.parallel;

import org.jspecify.annotations.NullMarked;
