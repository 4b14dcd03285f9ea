/**
 * The web dashboard, a set of static files that use the native API like any other client. The files
 * are resources of this package, and {@code app.js} is the entry point. Every daemon serves them on
 * its socket, and {@link dev.skep.server.gateway.DashboardServer} serves them to browsers if the
 * cluster's settings enable it.
 *
 * <p>Invariants: there is no build step, and nothing is generated or loaded from other sites.
 * User-supplied names and labels are never interpreted as script or markup. The page does not poll
 * for data that the watch stream provides.
 */
@NullMarked
package dev.skep.server.dashboard;

import org.jspecify.annotations.NullMarked;
