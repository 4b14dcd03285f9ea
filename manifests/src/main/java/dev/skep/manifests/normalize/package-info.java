/**
 * Normalizes a validated file to long syntax. Values that can be written as a list or a mapping, in
 * short syntax, or as a single item or a list each get one representation. Relative paths become
 * absolute, env files are expanded to variables, and external resources get explicit names.
 *
 * <p>The result is still a valid Compose file, so it can be shown to the user and read again, and
 * later stages handle only one representation. Values keep their source positions. {@link
 * dev.skep.manifests.normalize.CanonicalForm} goes one step further and produces the canonical form
 * that {@code docker stack config} prints, in which each value has a single spelling and empty
 * values are omitted. That conversion is idempotent.
 */
@NullMarked
package dev.skep.manifests.normalize;

import org.jspecify.annotations.NullMarked;
