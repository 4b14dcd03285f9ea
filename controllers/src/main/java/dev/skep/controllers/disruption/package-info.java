/** Decides when a task stops, and how long that may take (docs/internals/stops.md). */
@NullMarked
package dev.skep.controllers.disruption;

import org.jspecify.annotations.NullMarked;
