/**
 * Schedules backups and decides their steps. The leader's background task runs restic and records
 * the results. Deadlines and the release of holds do not depend on that task, so a service that was
 * stopped for a backup starts again even if a step fails or hangs.
 */
@NullMarked
package dev.skep.controllers.backup;

import org.jspecify.annotations.NullMarked;
