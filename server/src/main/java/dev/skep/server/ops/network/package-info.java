/**
 * Implements {@code skep network check}. Each node probes its peers ({@link dev.skep.net.probe}),
 * and the manager combines the results into a list of problems and their fixes.
 *
 * <p>Invariants: a check writes nothing to the store. An unresponsive node is reported as a problem
 * and does not block the others. A manager runs one check at a time.
 */
@NullMarked
package dev.skep.server.ops.network;

import org.jspecify.annotations.NullMarked;
