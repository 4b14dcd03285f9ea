/** Tests for the controller of replicated services. */
@NullMarked
package dev.skep.controllers.replicated;

import org.jspecify.annotations.NullMarked;
