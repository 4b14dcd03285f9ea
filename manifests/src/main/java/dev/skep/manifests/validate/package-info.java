/**
 * Defines and validates the structure of Compose files, for versions 3.0 to 3.13 and the additions
 * of the Compose Specification: which keys exist, in which version they were introduced, and which
 * values they accept.
 *
 * <p>{@link dev.skep.manifests.validate.ComposeSchema} is the single definition of the structure.
 * Both the {@link dev.skep.manifests.validate.Validator} and the JSON Schema for editors are
 * derived from it. Later stages can read a validated file without checking types again.
 *
 * <p>{@link dev.skep.manifests.validate.KindValidator} validates {@code skep.dev/v1} documents
 * against the hand-maintained JSON Schemas in the {@code schemas} module.
 */
@NullMarked
package dev.skep.manifests.validate;

import org.jspecify.annotations.NullMarked;
