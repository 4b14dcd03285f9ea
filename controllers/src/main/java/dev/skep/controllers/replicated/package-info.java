/**
 * The controller for replicated services, which have one slot per replica and one desired task per
 * slot.
 *
 * <p>A new task takes the lowest free slot. When scaling down, the controller first removes slots
 * whose tasks are not running or are on the nodes with the most replicas. It never touches tasks in
 * the remaining slots: {@link dev.skep.controllers.restart} replaces tasks that terminated or lost
 * their node, and {@link dev.skep.controllers.rollingupdate} handles spec changes.
 */
@NullMarked
package dev.skep.controllers.replicated;

import org.jspecify.annotations.NullMarked;
