/** Tests of reading and writing YAML. */
@NullMarked
package dev.skep.manifests.yaml;

import org.jspecify.annotations.NullMarked;
