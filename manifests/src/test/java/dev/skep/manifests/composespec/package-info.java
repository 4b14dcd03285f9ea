@NullMarked
package dev.skep.manifests.composespec;

import org.jspecify.annotations.NullMarked;
