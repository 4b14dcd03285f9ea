/**
 * Records the certificates of routed hosts, and admits renewal requests.
 *
 * <p>Invariants: a result is recorded only if the host's source and record have not changed since
 * the attempt began. A failure never removes the certificate that the proxies serve.
 */
@NullMarked
package dev.skep.admission.certificate;

import org.jspecify.annotations.NullMarked;
