/**
 * The cluster's resource model. Each resource kind is a record with {@link
 * dev.skep.api.model.Metadata}, a spec (the desired state), and a status (the observed state).
 *
 * <p>Records are immutable, their collections are unmodifiable copies, and a missing collection is
 * read as empty. Optional components are annotated with {@code Nullable}, and all others are
 * non-null. Names, defaults, states, and limits follow Swarm (docs/internals/swarm-semantics.md).
 * All timestamps in resources are commit times, assigned when a transaction is applied, so they
 * come from a single clock.
 */
@NullMarked
package dev.skep.api.model;

import org.jspecify.annotations.NullMarked;
