/** Tests of variable interpolation. */
@NullMarked
package dev.skep.manifests.interpolate;

import org.jspecify.annotations.NullMarked;
