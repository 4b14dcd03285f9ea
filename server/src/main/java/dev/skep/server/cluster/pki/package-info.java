/**
 * Node identity: the cluster's certificate authority (CA), node certificates, join tokens and TLS
 * contexts. This package also encrypts secrets at rest.
 *
 * <p>The package maintains these invariants:
 *
 * <ul>
 *   <li>A node is identified only by its certificate, never by its own claims or its source
 *       address. As in Docker Swarm, the common name is the node ID, the organizational unit is the
 *       role, and the organization is the cluster ID.
 *   <li>A node's private key never leaves the node.
 *   <li>A joining node trusts a server only if its certificate chain leads to the root whose digest
 *       is in the join token.
 *   <li>A new root is signed by the root that it replaces, never the other way around. A peer that
 *       trusts the new root therefore rejects all certificates from earlier roots.
 *   <li>Only TLS 1.3 is used.
 *   <li>Secrets in the store are always encrypted with the cluster key. That key exists only in the
 *       managers' data directories, in files that only the user running skepd can read. With
 *       autolock, it is encrypted with the unlock key.
 *   <li>No string representation in this package contains a secret.
 * </ul>
 */
@NullMarked
package dev.skep.server.cluster.pki;

import org.jspecify.annotations.NullMarked;
