/**
 * The cluster state and its transitions. The state changes only by applying a {@link
 * dev.skep.api.state.Transaction} of {@link dev.skep.api.state.Mutation}s to a {@link
 * dev.skep.api.state.ClusterState}. The transaction either produces the next state or is rejected
 * and has no effect.
 *
 * <p>Applying a transaction is deterministic. Timestamps, IDs, and random values are part of the
 * input, so all managers that apply the same entries in the same order reach the same state and the
 * same digest. States are immutable, so holding a reference to one requires no copying.
 */
@NullMarked
package dev.skep.api.state;

import org.jspecify.annotations.NullMarked;
