/**
 * Admission control, the only path for changing the desired state. {@link
 * dev.skep.admission.Admission} takes a request and a cluster state, and returns either a
 * transaction or a rejection. Every API uses it.
 *
 * <p>There is one subpackage for each kind of user-facing object, and {@code decision} contains the
 * shared types. A stack is applied as an apply set with a single member.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Admission never uses random numbers or a clock. New IDs are derived from the transaction
 *       ID, so the same request on the same state produces the same transaction.
 *   <li>Every object that a decision depends on is listed in the preconditions of the transaction.
 *   <li>Rules reject a request by throwing {@link dev.skep.admission.decision.RejectedException},
 *       which {@code Admission} catches, so a rejected request has no side effects.
 *   <li>Every admitted request records an event that identifies the requester.
 * </ul>
 */
@NullMarked
package dev.skep.admission;

import org.jspecify.annotations.NullMarked;
