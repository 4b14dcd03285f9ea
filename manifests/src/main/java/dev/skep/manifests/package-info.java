/**
 * Converts Compose files to resources. {@link dev.skep.manifests.ManifestReader} is the entry point
 * to a pipeline of small stages, each in its own package:
 *
 * <ol>
 *   <li>Parse the YAML into a tree that records the source position of each value.
 *   <li>Interpolate variables.
 *   <li>Validate the structure.
 *   <li>Expand short syntax to long syntax.
 *   <li>Merge multiple files.
 *   <li>Convert the result to Docker API requests, and those to a {@link
 *       dev.skep.api.intent.DesiredStack}.
 *   <li>Reject features that the cluster does not support yet.
 * </ol>
 *
 * <p>The pipeline is deterministic: the same text, variables and files always produce the same
 * result with the same positions, so the client and the server agree. It never accesses the disk,
 * the process environment or the clock implicitly; callers pass files and variables as arguments.
 * An invalid manifest yields a list of {@link dev.skep.api.intent.Problem}s with file, line and
 * column, never an exception. No stage uses Jackson, which keeps CLI startup fast.
 */
@NullMarked
package dev.skep.manifests;

import org.jspecify.annotations.NullMarked;
