/**
 * Evaluates the cluster's problems on the leader, and records the resulting alerts and events. See
 * docs/internals/alerts.md.
 */
@NullMarked
package dev.skep.server.leader.alert;

import org.jspecify.annotations.NullMarked;
