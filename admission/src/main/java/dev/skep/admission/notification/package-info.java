/**
 * Admission rules for notification delivery status. The leader records each notification's progress
 * and any delivery error.
 */
@NullMarked
package dev.skep.admission.notification;

import org.jspecify.annotations.NullMarked;
