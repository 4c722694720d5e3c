/**
 * Starts a member, and stops it for a repair or a join. Read first the table of
 * {@link dev.cairn.supervisor.SupervisorMachine}, which {@link dev.cairn.supervisor.Supervisor} runs. The peers' side
 * is in {@link dev.cairn.supervisor.replacement}.
 *
 * <p>Every step follows from the applied membership and from the member's {@code repair.json}. So either side may crash
 * at any point, and any peer can continue what another has begun. The module has no threads, sockets or clocks of its
 * own, so that the simulation can run it.
 */
@NullMarked
package dev.cairn.supervisor;

import org.jspecify.annotations.NullMarked;
