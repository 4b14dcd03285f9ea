/**
 * The HTTPS port on which a manager serves the dashboard to browsers, with its certificate and its
 * sessions.
 *
 * <p>Invariant: a request reaches the API only through {@link
 * dev.skep.server.http.TokenAuthenticator}, with the token of its session.
 */
@NullMarked
package dev.skep.server.gateway;

import org.jspecify.annotations.NullMarked;
