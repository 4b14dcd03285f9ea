/**
 * The native HTTP API under {@code /skep/v1}, specified by {@code skep.yaml} in the {@code api}
 * module. {@link dev.skep.server.rest.NativeApi} is the entry point.
 *
 * <p>The package follows these rules:
 *
 * <ul>
 *   <li>Routes contain no business logic. They translate requests into calls to {@code ops}, and
 *       cluster state into views.
 *   <li>Decoding and encoding run on worker threads, never on an event loop.
 *   <li>Only {@link dev.skep.server.rest.ApiErrors} maps failures to status codes and messages.
 *       Stack traces are never sent to clients.
 *   <li>Request bodies and streams have size limits.
 * </ul>
 */
@NullMarked
package dev.skep.server.rest;

import org.jspecify.annotations.NullMarked;
