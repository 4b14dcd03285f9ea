/** Tests for the scheduler, its node filters and placement constraints. */
@NullMarked
package dev.skep.controllers.placement;

import org.jspecify.annotations.NullMarked;
