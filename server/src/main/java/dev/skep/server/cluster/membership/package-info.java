/**
 * The node lifecycle: creating or joining a cluster, running as a worker or manager, and leaving.
 *
 * <p>This package contains the interface used by the rest of the server ({@link
 * dev.skep.server.cluster.membership.NodeLifecycle}) and the node's persistent files. {@link
 * dev.skep.server.cluster.membership.lifecycle} implements the state transitions, {@link
 * dev.skep.server.cluster.membership.enrollment} enrolls nodes in a cluster, and {@link
 * dev.skep.server.cluster.membership.manager} contains the manager-only components.
 *
 * <p>Each step is written to the data directory before it takes effect, so the daemon resumes
 * automatically after a crash. A node is identified by its certificate's key, never by its address.
 * A node that has been removed from the cluster stops its tasks, but never deletes its certificates
 * automatically.
 */
@NullMarked
package dev.skep.server.cluster.membership;

import org.jspecify.annotations.NullMarked;
