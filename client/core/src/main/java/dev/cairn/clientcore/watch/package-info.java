/** Watches that resume by themselves, and the observations and caches that are built on them. */
@NullMarked
package dev.cairn.clientcore.watch;

import org.jspecify.annotations.NullMarked;
