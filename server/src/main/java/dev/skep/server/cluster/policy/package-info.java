/**
 * JSON Schema validation for the cluster's policies. Schemas are untrusted input: remote references
 * are never fetched, and each validation is limited by a step count instead of a timeout so that
 * all managers reach the same result.
 */
@NullMarked
package dev.skep.server.cluster.policy;

import org.jspecify.annotations.NullMarked;
