/** Checks that the tags of the tests agree with the scripts in {@code .ci}. */
@NullMarked
package dev.cairn.it.tiers;

import org.jspecify.annotations.NullMarked;
