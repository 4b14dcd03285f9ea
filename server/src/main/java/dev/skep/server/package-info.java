/**
 * The {@code skepd} daemon. Each layer depends only on the layers listed after it.
 *
 * <ol>
 *   <li>{@code daemon}: settings and wiring.
 *   <li>{@code gateway}: the HTTPS port of the dashboard, with its sessions.
 *   <li>{@code rest}, {@code dockerapi}, {@code dashboard}, {@code prometheus}: independent
 *       adapters that parse a request, call an operation and render the result.
 *   <li>{@code http}: the local listener, authentication and event streams.
 *   <li>{@code ops}: the use cases, and all authorization.
 *   <li>{@code engineproxy}: byte-level access to the Docker Engine of any node.
 *   <li>{@code leader}: the background tasks that run only on the leader.
 *   <li>{@code cluster}: membership, node-to-node communication and store access.
 *   <li>{@code metrics} and {@code httpclient}: instrumentation and HTTP client utilities.
 * </ol>
 */
@NullMarked
package dev.skep.server;

import org.jspecify.annotations.NullMarked;
