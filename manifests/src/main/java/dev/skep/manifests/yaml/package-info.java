/**
 * Parses YAML into a tree with source positions, and writes such trees back as YAML. Parsing uses
 * bounded time and memory for any input.
 *
 * <p>Unparsable input produces exactly one error. Plain scalars are resolved as in the Docker CLI's
 * YAML library: the YAML 1.2 core schema, plus octal numbers such as {@code 0777}, underscores in
 * numbers, and the merge key {@code <<} from YAML 1.1.
 */
@NullMarked
package dev.skep.manifests.yaml;

import org.jspecify.annotations.NullMarked;
