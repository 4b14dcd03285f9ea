/**
 * Authorizes use cases, and submits their changes on behalf of a principal.
 *
 * <p>Invariant: outside {@code dev.skep.server.ops}, code only calls {@link
 * dev.skep.server.ops.access.Authorizer#require}, and never holds an authorizer or a change
 * request.
 */
@NullMarked
package dev.skep.server.ops.access;

import org.jspecify.annotations.NullMarked;
