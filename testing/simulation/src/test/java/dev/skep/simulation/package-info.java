/**
 * A deterministic, single-threaded simulation of the whole control plane. The controller drivers,
 * controllers, admission and cluster state are the production code. Hosts, engines, agents, the
 * network, replication and clocks are simulated.
 *
 * <p>Every action is an event on the {@link dev.skep.simulation.EventQueue}, and every random
 * choice comes from a {@link dev.skep.simulation.SimRandom} stream. The seed therefore determines
 * the entire run, and any failure can be replayed. The simulation must never depend on the wall
 * clock or on hash table iteration order.
 *
 * <p>Safety invariants are checked after every step. {@link dev.skep.simulation.ConvergenceCheck}
 * runs after fault injection has stopped.
 */
@NullMarked
package dev.skep.simulation;

import org.jspecify.annotations.NullMarked;
