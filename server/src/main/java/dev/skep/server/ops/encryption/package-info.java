/**
 * Manages decryption keys, and decrypts the age and SOPS files that manifests use as secrets.
 *
 * <p>Invariants: a key decrypts only the secrets of its stacks. No message contains plain text.
 */
@NullMarked
package dev.skep.server.ops.encryption;

import org.jspecify.annotations.NullMarked;
