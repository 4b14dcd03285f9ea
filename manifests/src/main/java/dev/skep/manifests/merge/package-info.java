/**
 * Merges the files of a stack into one.
 *
 * <p>The files must be in long syntax. A later file adds to the earlier ones and overrides them
 * where both set the same value.
 */
@NullMarked
package dev.skep.manifests.merge;

import org.jspecify.annotations.NullMarked;
