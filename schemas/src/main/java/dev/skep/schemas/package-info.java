/**
 * JSON Schemas for skep documents and Compose files. The release includes them for editors.
 *
 * <p>The schema of a {@code skep.dev/v1} kind, such as {@code node.schema.json}, is maintained by
 * hand, and skep validates documents against it. {@code common.schema.json} has shared definitions,
 * and {@code manifest.schema.json} lets editors select a schema by kind.
 *
 * <p>The Compose schemas are generated from the definitions in {@code dev.skep.manifests.validate}.
 * {@code stack-file.schema.json} is for editors and accepts at least every file that skep accepts.
 * The schemas of individual Compose versions apply to a file after interpolation and give the same
 * results as the official schemas.
 */
@NullMarked
package dev.skep.schemas;

import org.jspecify.annotations.NullMarked;
