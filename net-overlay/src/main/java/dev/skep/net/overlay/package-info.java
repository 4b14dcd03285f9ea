/**
 * Configures a node's overlay networks in the kernel. {@link dev.skep.net.overlay.KernelDataPlane}
 * keeps the configuration in sync with the cluster state.
 *
 * <p>The Docker Engine creates a bridge for each network on the node, and this package adds up to
 * three devices:
 *
 * <ul>
 *   <li>A VXLAN device connects the bridge to other nodes. It has static entries for all remote
 *       addresses, so it needs no learning or flooding.
 *   <li>A veth pair connects the bridge to the load balancer. This is a namespace that holds the
 *       services' virtual IPs and balances connections across their tasks round-robin, using {@link
 *       dev.skep.net.overlay.LoadBalancerMode IPVS or nftables}.
 *   <li>On the ingress network, a second veth pair connects the host to the load balancer, so that
 *       published ports are reachable on all of the node's addresses.
 * </ul>
 *
 * <p>{@link dev.skep.net.overlay.NamespaceState} is the actual state of a namespace, and {@link
 * dev.skep.net.overlay.Segment} is the desired state of a network. {@link
 * dev.skep.net.overlay.NodePlan} and {@link dev.skep.net.overlay.LoadBalancerPlan} turn the
 * difference into a list of {@link dev.skep.net.overlay.KernelOperation} objects, which {@link
 * dev.skep.net.overlay.LocalKernel} executes.
 *
 * <p>Planning has no side effects. Each pass starts from the actual kernel state, so external
 * changes are repaired too. A failure on one network does not block the others. See
 * docs/internals/data-plane.md for unexpected kernel behavior.
 */
@NullMarked
package dev.skep.net.overlay;

import org.jspecify.annotations.NullMarked;
