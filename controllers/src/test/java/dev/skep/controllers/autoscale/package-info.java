/** Tests for autoscaling. */
@NullMarked
package dev.skep.controllers.autoscale;

import org.jspecify.annotations.NullMarked;
