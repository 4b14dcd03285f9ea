/** Creates and removes the keys that decrypt secrets in manifests. */
@NullMarked
package dev.skep.admission.key;

import org.jspecify.annotations.NullMarked;
