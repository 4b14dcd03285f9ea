/** Tests for the rollback controller. */
@NullMarked
package dev.skep.controllers.rollback;

import org.jspecify.annotations.NullMarked;
