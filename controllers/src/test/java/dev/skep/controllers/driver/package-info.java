/** Tests for the controller driver. */
@NullMarked
package dev.skep.controllers.driver;

import org.jspecify.annotations.NullMarked;
