/** Tests for node leases and orphaned tasks. */
@NullMarked
package dev.skep.controllers.nodeavailability;

import org.jspecify.annotations.NullMarked;
