/**
 * Gives the operations layer access to the cluster: reading its state, submitting user requests,
 * and staging secret and config content.
 *
 * <p>Each request is evaluated by a pure function against a single snapshot of the cluster state
 * and committed as one transaction with explicit preconditions. If a concurrent write conflicts
 * with it, the request is evaluated again against the newer state. This package is independent of
 * HTTP and never includes secrets in messages or string representations.
 */
@NullMarked
package dev.skep.server.cluster.store;

import org.jspecify.annotations.NullMarked;
