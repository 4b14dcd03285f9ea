/**
 * Encryption of secrets at rest: encrypted values in the store, and key files on this host.
 *
 * <p>Secrets in the store are always encrypted with the cluster key. That key exists only in the
 * managers' data directories, in files that only the user running skepd can read. Files are
 * replaced atomically. No string representation in this package contains a secret.
 */
@NullMarked
package dev.skep.server.keys;

import org.jspecify.annotations.NullMarked;
