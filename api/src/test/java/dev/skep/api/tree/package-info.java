/** Tests for {@link dev.skep.api.tree}. */
@NullMarked
package dev.skep.api.tree;

import org.jspecify.annotations.NullMarked;
