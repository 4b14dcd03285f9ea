/**
 * Implements {@code skep dashboard}, a proxy that gives a local browser access to the dashboard on
 * the daemon's socket.
 *
 * <p>Invariant: a request is forwarded only if it comes from a browser that signed in with a link
 * or an access token, and from a page that this proxy served. The requests of a token's session
 * always carry that token, so they never get the rights of the CLI's user. {@link
 * dev.skep.cli.command.dashboard.BrowserRequestFilter} makes all of these decisions.
 *
 * <p>Only this package uses Vert.x and Netty. The launcher script adds them to the classpath only
 * for this command, so {@link dev.skep.cli.command.dashboard.DashboardCommand} must load without
 * them.
 */
@NullMarked
package dev.skep.cli.command.dashboard;

import org.jspecify.annotations.NullMarked;
