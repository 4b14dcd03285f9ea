/** Tests the controller for Git sources. */
@NullMarked
package dev.skep.controllers.gitsync;

import org.jspecify.annotations.NullMarked;
