/**
 * Obtains the certificates of routed hosts on the leader: from an ACME server, from the cluster's
 * CA, or from the user's secrets. {@link dev.skep.controllers.certificate.CertificatePlanner} makes
 * the decisions.
 *
 * <p>Invariants: an order is committed before its challenge is triggered, so the next leader
 * continues it. Every certificate is validated before it is stored, because a single one that
 * HAProxy rejects would block the configuration of all routes.
 */
@NullMarked
package dev.skep.server.leader.certificate;

import org.jspecify.annotations.NullMarked;
