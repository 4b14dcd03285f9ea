/**
 * Records the syncs, errors and drift of Git sources, and handles the requests of their users.
 *
 * <p>Invariant: a commit's changes and the record of its sync are one transaction, which requires
 * that no other sync has been recorded since the repository was polled.
 */
@NullMarked
package dev.skep.admission.gitsync;

import org.jspecify.annotations.NullMarked;
