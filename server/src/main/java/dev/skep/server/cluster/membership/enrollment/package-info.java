/**
 * Node enrollment: cluster bootstrap, join tokens, selection of advertised addresses, and
 * certificate issuance and renewal.
 *
 * <p>A join token is sent only to a server that has presented the CA certificate that the token
 * identifies. A node becomes a manager only after the leader has verified that it is reachable at
 * its manager addresses.
 */
@NullMarked
package dev.skep.server.cluster.membership.enrollment;

import org.jspecify.annotations.NullMarked;
