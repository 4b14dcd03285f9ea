/**
 * The rollback controller, which restores the previous spec of a service whose update failed. It
 * communicates with the rolling update controller only through {@link
 * dev.skep.api.model.UpdateStatus}: that controller marks the update as failed, and later rolls out
 * the restored spec. A new leader can therefore continue between any two steps.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Only a failed update is rolled back. No other controller writes its status.
 *   <li>A rollback never overwrites a concurrent change by a user.
 *   <li>If the previous spec is missing or can no longer be deployed, the update is paused.
 *   <li>The failed spec does not become a rollback target.
 * </ul>
 */
@NullMarked
package dev.skep.controllers.rollback;

import org.jspecify.annotations.NullMarked;
