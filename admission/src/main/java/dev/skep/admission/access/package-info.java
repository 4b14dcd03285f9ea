/**
 * Checks admitted requests against the rights of the requester.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The decision depends on the resulting transaction and its normalized specs, and never on
 *       the API or operation that produced them.
 *   <li>Kinds and mutations that are not listed here are reserved for administrators.
 *   <li>Unlike a policy, a limit also applies to rollbacks and to settings that a service already
 *       has. Changing a privileged service gives control of its privileges.
 * </ul>
 */
@NullMarked
package dev.skep.admission.access;

import org.jspecify.annotations.NullMarked;
