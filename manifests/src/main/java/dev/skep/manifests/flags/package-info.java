/**
 * Defines the flags of {@code service create} and {@code service update} and applies them to a
 * service spec. Flag names, shorthands and value syntax match the Docker CLI.
 *
 * <p>Every flag is either applied or rejected by name; none is silently ignored. An update modifies
 * the existing service, so settings that no flag mentions stay unchanged. The code has no side
 * effects, so the CLI and the manager get the same result from the same flags.
 */
@NullMarked
package dev.skep.manifests.flags;

import org.jspecify.annotations.NullMarked;
