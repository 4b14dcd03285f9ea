/**
 * Admission control, the only path for changing the desired state. Every API uses it. Each
 * operation, such as {@link dev.skep.admission.service.ServiceAdmission#scale}, takes a cluster
 * state and a request, and returns a transaction without side effects. Objects are referenced by
 * name or ID, as users specify them.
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
 *   <li>Rules reject a request by throwing {@link dev.skep.admission.decision.RejectedException}.
 *   <li>Every admitted request records an event that identifies the requester.
 * </ul>
 */
@NullMarked
package dev.skep.admission;

import org.jspecify.annotations.NullMarked;
