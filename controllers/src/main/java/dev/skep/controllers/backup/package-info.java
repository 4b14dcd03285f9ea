/**
 * Schedules backups and decides their steps. The leader's worker runs restic and records the
 * results. Deadlines and the release of holds do not depend on that worker, so a service that was
 * stopped for a backup starts again even if the worker fails or hangs.
 */
@NullMarked
package dev.skep.controllers.backup;

import org.jspecify.annotations.NullMarked;
