/**
 * Detects broken paths between nodes by sending full-size pings through the tunnels that carry
 * container traffic. {@link dev.skep.net.probe.PeerProbingDataPlane} avoids the backends behind a
 * broken path and reports the problem.
 *
 * <p>Invariants: decisions count probe rounds and never read a clock, so a pause of this process
 * does not make a path appear broken. Probes never take away a service's last serving backend. No
 * socket stays open for longer than one round, because it would keep a deleted namespace alive.
 */
@NullMarked
package dev.skep.net.probe;

import org.jspecify.annotations.NullMarked;
