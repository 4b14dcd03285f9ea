/** The rules for stopping tasks that several controllers share. */
@NullMarked
package dev.skep.controllers.disruption;

import org.jspecify.annotations.NullMarked;
