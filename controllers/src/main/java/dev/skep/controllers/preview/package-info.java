/**
 * Predicts the effect of a request on tasks before the request is committed. Both predictions run
 * the cluster's own scheduler on a copy of the state, and neither has side effects.
 *
 * <ul>
 *   <li>{@link dev.skep.controllers.preview.EligibilityCheck} finds the services that would have no
 *       eligible node. It is fast enough for every request.
 *   <li>{@link dev.skep.controllers.preview.StrandedTaskCheck} finds the running tasks that would
 *       keep violating a placement rule.
 *   <li>{@link dev.skep.controllers.preview.TaskPreview} lists the tasks that would start, stop or
 *       move. It plays through whole rollouts, so it is used only for dry runs.
 * </ul>
 *
 * <p>{@link dev.skep.controllers.preview.ConcentrationCheck} predicts whether a move would let a
 * service survive the failure of a node or zone.
 */
@NullMarked
package dev.skep.controllers.preview;

import org.jspecify.annotations.NullMarked;
