/** End-to-end tests of manifest reading. The tests of each stage are in that stage's package. */
@NullMarked
package dev.skep.manifests;

import org.jspecify.annotations.NullMarked;
