/** Tests for the controller driver. */
@NullMarked
package dev.skep.controllers.runtime;

import org.jspecify.annotations.NullMarked;
