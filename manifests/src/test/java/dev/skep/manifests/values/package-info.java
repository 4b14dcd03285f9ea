/** Tests of the parsers for individual Compose values. */
@NullMarked
package dev.skep.manifests.values;

import org.jspecify.annotations.NullMarked;
