/** Tests for the scheduler, its node filters and placement constraints. */
@NullMarked
package dev.skep.controllers.scheduling;

import org.jspecify.annotations.NullMarked;
