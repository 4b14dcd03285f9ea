/**
 * The use cases for pushed images and followed tags. Also resolves the images in a request to
 * digests before admission runs.
 *
 * <p>Resolution takes a bounded time and never fails. An image that cannot be resolved is reported
 * as unknown, and {@link dev.skep.admission.images} decides how to handle it.
 */
@NullMarked
package dev.skep.server.ops.images;

import org.jspecify.annotations.NullMarked;
