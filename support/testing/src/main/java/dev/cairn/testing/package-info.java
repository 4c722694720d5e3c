/**
 * Utilities for the tests of all modules: seeds that are recorded and can be replayed, free ports, child JVMs, a relay
 * with the faults of a network, and the size of gRPC responses. Depends on no other module.
 */
@NullMarked
package dev.cairn.testing;

import org.jspecify.annotations.NullMarked;
