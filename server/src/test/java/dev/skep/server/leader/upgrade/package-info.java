/** Tests the automatic finalization of an upgrade. */
@NullMarked
package dev.skep.server.leader.upgrade;

import org.jspecify.annotations.NullMarked;
