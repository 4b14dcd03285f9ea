/**
 * A generic tree model for YAML and JSON documents, with source positions. The manifest parser, the
 * CLI, and the daemon use it for data that has not been mapped to a specific type.
 *
 * <p>A {@link dev.skep.api.wire.json.Tree} is immutable. A value that comes from a manifest keeps
 * its source position even after a processing stage has rewritten it.
 */
@NullMarked
package dev.skep.api.wire.json;

import org.jspecify.annotations.NullMarked;
