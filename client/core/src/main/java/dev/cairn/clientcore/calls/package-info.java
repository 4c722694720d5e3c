/** The interfaces through which the packages for administration and leases use the client's engine. */
@NullMarked
package dev.cairn.clientcore.calls;

import org.jspecify.annotations.NullMarked;
