/**
 * JSON Schemas for manifests and stack files, for completion and validation in editors.
 *
 * <p>All schemas are generated from the definitions that the manifest parser validates against, and
 * a parser test keeps them in sync. The stack file schema is designed for editors. It accepts every
 * file that skep accepts and may accept more, because a JSON Schema cannot account for variables,
 * versions or cross-references. The schemas for individual Compose versions apply to a file after
 * interpolation and give the same results as the official schemas.
 *
 * <p>There is one schema for stack files and one for each of skep's own kinds. {@code
 * manifest.schema.json} selects among them based on the kind that a document declares.
 *
 * <p>Editors that use the YAML language server select a schema from a first line such as {@code #
 * yaml-language-server: $schema=stack-file.schema.json}.
 */
@NullMarked
package dev.skep.schemas;

import org.jspecify.annotations.NullMarked;
