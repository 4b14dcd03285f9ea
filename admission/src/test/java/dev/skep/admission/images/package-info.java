/** Tests for pinning the images in a request to digests. */
@NullMarked
package dev.skep.admission.images;

import org.jspecify.annotations.NullMarked;
