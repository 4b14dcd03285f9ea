/**
 * The controller that records the outcome of each stack's latest revision. Admission records the
 * final outcome with the same rules when it adds the next revision.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A revision converges only while its services are healthy with the specs that it applied.
 *   <li>A failure is replaced only by convergence or by another failure.
 *   <li>The outcome of an earlier revision never changes.
 * </ul>
 */
@NullMarked
package dev.skep.controllers.stack;

import org.jspecify.annotations.NullMarked;
