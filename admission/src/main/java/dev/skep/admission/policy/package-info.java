/**
 * Checks admitted requests against the cluster's policies.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Policies evaluate services in their Compose representation, regardless of the API that
 *       created them.
 *   <li>A policy rejects only new violations. It never rejects existing violations, rollbacks or
 *       removals.
 *   <li>Controllers do not evaluate policies.
 * </ul>
 */
@NullMarked
package dev.skep.admission.policy;

import org.jspecify.annotations.NullMarked;
