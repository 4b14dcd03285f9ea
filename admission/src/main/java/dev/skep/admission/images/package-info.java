/**
 * Pins the image tags in a request to digests.
 *
 * <p>All functions here are pure: they depend only on the request, the cluster state and the lookup
 * results. The caller queries the engines and registries. A failed lookup never causes a request to
 * be rejected, and repeating a request while a registry is unreachable changes nothing.
 */
@NullMarked
package dev.skep.admission.images;

import org.jspecify.annotations.NullMarked;
