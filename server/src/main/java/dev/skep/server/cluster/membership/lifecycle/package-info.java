/**
 * The state transitions for joining and leaving a cluster. {@link
 * dev.skep.server.cluster.membership.lifecycle.NodeDaemon} performs one transition at a time, and
 * {@link dev.skep.server.cluster.membership.lifecycle.Member} runs while the host is part of a
 * cluster.
 */
@NullMarked
package dev.skep.server.cluster.membership.lifecycle;

import org.jspecify.annotations.NullMarked;
