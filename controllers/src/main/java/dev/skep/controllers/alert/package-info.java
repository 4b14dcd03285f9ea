/**
 * Decides which alerts and health events the problems of {@code skep status} cause. See
 * docs/internals/alerts.md.
 *
 * <p>Each alert has one firing message, followed by one recovery. A problem that stays degraded has
 * its own alert, unless the cause of an open alert explains it at that time.
 */
@NullMarked
package dev.skep.controllers.alert;

import org.jspecify.annotations.NullMarked;
