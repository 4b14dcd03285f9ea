/** Browser tests of the dashboard. */
@NullMarked
package dev.skep.server.dashboard;

import org.jspecify.annotations.NullMarked;
