/** Tests of the checks for unsupported, ignored and invalid settings. */
@NullMarked
package dev.skep.manifests.support;

import org.jspecify.annotations.NullMarked;
