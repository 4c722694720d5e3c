/**
 * Simulates complete clusters in one thread, determined by one seed: the real Raft core, loops, log and stores run on a
 * simulated clock, network and disk, with clients whose histories are checked.
 *
 * <p>Read first: {@link dev.cairn.simulation.Simulation} (one run), {@link dev.cairn.simulation.SimMember} (a
 * machine), {@link dev.cairn.simulation.SimProcess} (the server's own core of a member, in its simulated
 * environment), {@link dev.cairn.simulation.SimScheduler} (time and
 * random numbers), {@link dev.cairn.simulation.plan.FaultMix} (the kinds of fault),
 * {@link dev.cairn.simulation.plan.DrawnLimits} (the thresholds of a run),
 * {@link dev.cairn.simulation.MemberChecks} (what is checked after each step),
 * {@link dev.cairn.simulation.PlantedBug} (the bugs that it must find).
 *
 * <p>Confined to the thread of the test. Nothing in a run may read a clock, use another source of randomness or start a
 * thread: two runs with the same seed must be identical, event by event.
 */
@NullMarked
package dev.cairn.simulation;

import org.jspecify.annotations.NullMarked;
