/**
 * Decides when to issue, renew and delete the certificates of routed hosts.
 *
 * <p>Invariants: only routed hosts are renewed. The backoff is part of the cluster state, so
 * neither a new leader nor a redeployment resets it.
 */
@NullMarked
package dev.skep.controllers.certificate;

import org.jspecify.annotations.NullMarked;
