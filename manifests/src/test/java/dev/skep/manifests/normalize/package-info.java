/** Tests of normalizing Compose files to their canonical form. */
@NullMarked
package dev.skep.manifests.normalize;

import org.jspecify.annotations.NullMarked;
