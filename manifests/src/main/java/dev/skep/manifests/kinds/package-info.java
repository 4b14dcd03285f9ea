/**
 * Reads many manifests as one apply set: native skep documents ({@code apiVersion: skep.dev/v1}
 * with a kind) and Compose files, from any number of files and directories. {@link
 * dev.skep.manifests.kinds.ApplySetReader} is the entry point. Compose content is read by {@link
 * dev.skep.manifests.ManifestReader}, just like a standalone stack.
 *
 * <p>The result does not depend on the order in which the files are found. Each resource can be
 * defined only once, and a single error rejects the whole set.
 */
@NullMarked
package dev.skep.manifests.kinds;

import org.jspecify.annotations.NullMarked;
