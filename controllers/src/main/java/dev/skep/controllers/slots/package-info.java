/**
 * Slots and the rules that the service controllers share. A slot is a position in a service,
 * identified by a number or a node, and contains the tasks that were created for it. A slot has at
 * most one desired task, or two during a start-first update or eviction. Its terminated tasks form
 * its history.
 *
 * <p>{@link dev.skep.controllers.slots.ServiceSlots} is the input of the service controllers, and
 * {@link dev.skep.controllers.slots.SlotChanges} collects their output. The remaining types
 * determine which tasks belong to the current rollout ({@link
 * dev.skep.controllers.slots.RolloutAttempts}), whether a restart is allowed, whether dependencies
 * are satisfied ({@link dev.skep.controllers.slots.DependencyGate}), and whether a singleton can
 * start on another node ({@link dev.skep.controllers.slots.SingletonFence}).
 *
 * <p>This package contains no controller. It only evaluates a single cluster state.
 */
@NullMarked
package dev.skep.controllers.slots;

import org.jspecify.annotations.NullMarked;
