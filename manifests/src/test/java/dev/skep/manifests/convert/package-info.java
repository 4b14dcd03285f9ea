/** Tests of the conversion from a normalized file to a desired stack. */
@NullMarked
package dev.skep.manifests.convert;

import org.jspecify.annotations.NullMarked;
