/** Tests for the progress and the task counts of services. */
@NullMarked
package dev.skep.controllers.health;

import org.jspecify.annotations.NullMarked;
