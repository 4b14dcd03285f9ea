/**
 * Loads the files of a stack, and implements the features that apply to whole files or services:
 * {@code include}, {@code extends}, profiles, and the top-level {@code name}.
 *
 * <p>These keys, except for {@code name}, are resolved and removed here. Later stages and the
 * manifest that is stored with a stack therefore contain only plain services.
 */
@NullMarked
package dev.skep.manifests.composespec;

import org.jspecify.annotations.NullMarked;
