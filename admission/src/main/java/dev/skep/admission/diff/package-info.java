/**
 * Computes field-level differences between the current and the desired state, using Compose field
 * names. The differences show what applying a file would create, update in place, roll out or
 * prune.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>All functions are pure.
 *   <li>Equal records have no differences, regardless of the syntax used to define them.
 *   <li>The content of a secret or config is never shown, only a prefix of its keyed digest.
 * </ul>
 */
@NullMarked
package dev.skep.admission.diff;

import org.jspecify.annotations.NullMarked;
