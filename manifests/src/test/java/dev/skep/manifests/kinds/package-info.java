/** Tests of skep's native document kinds and of apply sets. */
@NullMarked
package dev.skep.manifests.kinds;

import org.jspecify.annotations.NullMarked;
