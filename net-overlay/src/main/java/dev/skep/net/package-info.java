/**
 * Keeps a node's network configuration in sync with the cluster state: the VXLAN tunnels between
 * hosts, service virtual IPs, published ports and DNS.
 *
 * <p>{@link dev.skep.net.DataPlane} takes the desired {@link dev.skep.api.wire.agent.NodeNetworks}
 * and completes when the kernel matches them. Each reconciliation compares the actual state with
 * the desired state and repairs the differences. The data plane keeps no record of earlier changes,
 * and never modifies objects that it did not create.
 */
@NullMarked
package dev.skep.net;

import org.jspecify.annotations.NullMarked;
