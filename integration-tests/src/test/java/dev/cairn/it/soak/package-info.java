/**
 * The soak: three members with the shipped settings and mutual TLS, under every kind of work at once, with faults, for
 * as long as one likes.
 *
 * <p>Read first: {@code SoakTest} (the rounds and what is checked after each), {@code Workloads} and {@code
 * KeyVersions}. Each round is checked and then forgotten, so the test's memory does not grow with its length.
 */
@NullMarked
package dev.cairn.it.soak;

import org.jspecify.annotations.NullMarked;
