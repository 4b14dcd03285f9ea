/** Verification of node certificates, shared by the daemon and the CLI. */
@NullMarked
package dev.skep.api.pki;

import org.jspecify.annotations.NullMarked;
