/**
 * The model of a volume, and the rules that admission, the controllers, and the views share. All of
 * it is derived from the cluster state by pure functions.
 *
 * <ul>
 *   <li>{@link dev.skep.api.volume.VolumeBinding}: whether the bound node has the current data.
 *   <li>{@link dev.skep.api.volume.VolumeOperation}: the operations in progress.
 *   <li>{@link dev.skep.api.volume.VolumeAction}: the operations that exclude an action.
 *   <li>{@link dev.skep.api.volume.VolumeHistory}: all copies, newest first.
 *   <li>{@link dev.skep.api.volume.HistoryPosition}: which of two copies has the later writes.
 *   <li>{@link dev.skep.api.volume.FailoverAssessment}: whether volumes may fail over.
 * </ul>
 */
@NullMarked
package dev.skep.api.volume;

import org.jspecify.annotations.NullMarked;
