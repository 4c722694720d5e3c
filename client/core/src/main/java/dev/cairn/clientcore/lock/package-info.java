/** Locks and elections: waiting for a turn, and holding it. */
@NullMarked
package dev.cairn.clientcore.lock;

import org.jspecify.annotations.NullMarked;
