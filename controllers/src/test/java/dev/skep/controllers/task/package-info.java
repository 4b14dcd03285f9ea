/** Tests for the task controllers. */
@NullMarked
package dev.skep.controllers.task;

import org.jspecify.annotations.NullMarked;
