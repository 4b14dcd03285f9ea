/** Tests of merging multiple Compose files. */
@NullMarked
package dev.skep.manifests.merge;

import org.jspecify.annotations.NullMarked;
