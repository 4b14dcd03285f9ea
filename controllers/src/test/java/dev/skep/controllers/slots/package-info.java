/** Tests for how tasks wait for service dependencies and singleton leases before they start. */
@NullMarked
package dev.skep.controllers.slots;

import org.jspecify.annotations.NullMarked;
