/**
 * Node identity: the cluster's certificate authority (CA), node certificates, join tokens and TLS
 * contexts.
 *
 * <p>The package maintains these invariants:
 *
 * <ul>
 *   <li>A node is identified only by its certificate, never by its own claims or its source
 *       address. As in Docker Swarm, the common name is the node ID, the organizational unit is the
 *       role, and the organization is the cluster ID.
 *   <li>A node's private key never leaves the node.
 *   <li>A joining node trusts a server only if its certificate chain ends in the root whose digest
 *       is in the join token.
 *   <li>Only TLS 1.3 is used.
 * </ul>
 */
@NullMarked
package dev.skep.server.ca;

import org.jspecify.annotations.NullMarked;
