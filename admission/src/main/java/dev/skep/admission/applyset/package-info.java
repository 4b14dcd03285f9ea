/**
 * Applies a single stack or a whole set of manifests in one transaction. An apply set records the
 * objects that it owns. A stack that is applied without a set has no such record.
 */
@NullMarked
package dev.skep.admission.applyset;

import org.jspecify.annotations.NullMarked;
