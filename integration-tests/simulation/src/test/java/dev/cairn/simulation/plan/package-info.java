/**
 * What a seed chooses before a run: the kinds of fault with their strength, the requests of the clients, and the losses
 * of data. Immutable values that know nothing of the simulated cluster.
 */
@NullMarked
package dev.cairn.simulation.plan;

import org.jspecify.annotations.NullMarked;
