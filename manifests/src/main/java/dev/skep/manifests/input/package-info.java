/** The inputs of the manifest reader: manifests, and the variables and files they reference. */
@NullMarked
package dev.skep.manifests.input;

import org.jspecify.annotations.NullMarked;
