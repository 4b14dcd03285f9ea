/**
 * Decides when to poll and apply Git sources, and records the outcome of each commit.
 *
 * <p>Invariants: a commit is applied at most once for each generation of its source, unless the
 * branch returns to it or self-healing reverts a manual change. An outcome never delays the next
 * commit. A commit that failed is not applied again until a user requests it.
 */
@NullMarked
package dev.skep.controllers.gitsync;

import org.jspecify.annotations.NullMarked;
