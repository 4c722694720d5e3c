/** The calls for leases, their renewal, and the keys that a lease keeps. */
@NullMarked
package dev.cairn.clientcore.lease;

import org.jspecify.annotations.NullMarked;
