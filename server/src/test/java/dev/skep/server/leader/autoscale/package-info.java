/** Tests for autoscaling. */
@NullMarked
package dev.skep.server.leader.autoscale;

import org.jspecify.annotations.NullMarked;
