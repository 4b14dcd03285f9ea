/**
 * The rolling update controller, which replaces outdated tasks in batches, according to the update
 * policy. If too many tasks fail, it pauses the update, continues it, or marks it as failed for
 * {@link dev.skep.controllers.rollback}. It never changes a spec.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The number of slots being updated never exceeds the policy's parallelism.
 *   <li>A slot has two desired tasks only with {@code start-first}, and the older one is stopped as
 *       soon as the newer one runs.
 *   <li>A running task is not stopped if no node can take its replacement.
 *   <li>An update that changes the image of a running task replaces no task until the nodes that it
 *       needs have pulled the image. Rollbacks do not wait.
 *   <li>If only the constraints changed, running tasks on nodes that satisfy them are kept.
 *   <li>A paused update changes no slots until a user requests new tasks or changes the update
 *       policy, or promotes it after an undecided comparison of error rates.
 *   <li>A failed rollback is paused, so rollbacks cannot loop.
 *   <li>The task of a global service is not updated while its node is paused.
 *   <li>No replica gets the new spec until the canary has been promoted.
 *   <li>An update that compares error rates neither promotes its canary nor completes without a
 *       comparison that it requested afterward.
 *   <li>Jobs have no rolling updates; a changed job starts a new run.
 * </ul>
 *
 * <p>Progress is stored in the service's {@link dev.skep.api.model.UpdateStatus}, and everything
 * else is derived from the tasks, so a new leader can resume an update. The rules and messages
 * follow Swarm's update supervisor (docs/internals/swarm-semantics.md#updates).
 */
@NullMarked
package dev.skep.controllers.rollingupdate;

import org.jspecify.annotations.NullMarked;
