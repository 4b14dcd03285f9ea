/** The use cases for Git sources, and the application of the manifests in a repository. */
@NullMarked
package dev.skep.server.ops.git;

import org.jspecify.annotations.NullMarked;
