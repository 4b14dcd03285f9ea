/**
 * Configures the node's HAProxy, which serves the cluster's routes. {@link
 * dev.skep.agent.proxy.ProxyManager} is the entry point.
 *
 * <p>{@code ProxyRenderer} and {@code ServerSync} are pure functions that produce configuration
 * files and runtime API commands. {@code ProxyReconciler} applies them. It reads the current state
 * from the files and from HAProxy, so a restart of the agent does not affect the proxy.
 */
@NullMarked
package dev.skep.agent.proxy;

import org.jspecify.annotations.NullMarked;
