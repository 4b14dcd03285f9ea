/**
 * Decides the steps of volume moves and restores, including every deletion of a volume that they
 * cause. The leader's background tasks only observe the nodes and perform the steps.
 *
 * <p>A planner gets the cluster state and the progress that the current leader has made. The
 * progress is not stored, so the next leader starts from what it finds on the nodes. A deposed
 * leader may still be performing a step at that time. Three rules keep it from deleting data:
 *
 * <ul>
 *   <li>An observation counts only if a quorum has confirmed the term <em>after</em> it. It
 *       therefore shows nothing that a later leader has created.
 *   <li>A deletion applies only if the volume {@linkplain
 *       dev.skep.api.value.StoredVolume#isUnchangedSince is unchanged} since that observation.
 *   <li>Each term gives its copies their own ID, and never finishes the copy of an earlier term.
 * </ul>
 */
@NullMarked
package dev.skep.controllers.volume;

import org.jspecify.annotations.NullMarked;
