/**
 * The components that run only on managers: the store, the controller driver, the cluster server
 * and Raft membership reconciliation. {@link
 * dev.skep.server.cluster.membership.manager.ManagerRole} starts and stops them.
 *
 * <p>A manager does not serve cluster queries until it has read the latest state once. Its clock
 * for decisions is never behind the timestamp of the last commit.
 */
@NullMarked
package dev.skep.server.cluster.membership.manager;

import org.jspecify.annotations.NullMarked;
