/**
 * Computes the health conditions of stacks, services and nodes. {@link
 * dev.skep.controllers.health.ClusterHealth} is the entry point for all APIs and metrics. {@link
 * dev.skep.controllers.health.ServiceProgress} computes the progress that clients show during a
 * deployment.
 *
 * <p>Invariants: a condition is a pure function of the cluster state and the current time, and is
 * never stored. It therefore reflects a change in the same revision that commits the change. The
 * current time only decides whether a task has run long enough to count as stable, and whether a
 * standby copy is stale. The time of a condition is derived from commit times, so it is the same
 * for every request and manager.
 */
@NullMarked
package dev.skep.controllers.health;

import org.jspecify.annotations.NullMarked;
