/** Adapters for native cryptography, shared by the daemon and the CLI. */
@NullMarked
package dev.skep.api.crypto;

import org.jspecify.annotations.NullMarked;
