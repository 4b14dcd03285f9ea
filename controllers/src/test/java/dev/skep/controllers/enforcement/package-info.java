/** Tests for constraint enforcement and task start deadlines. */
@NullMarked
package dev.skep.controllers.enforcement;

import org.jspecify.annotations.NullMarked;
