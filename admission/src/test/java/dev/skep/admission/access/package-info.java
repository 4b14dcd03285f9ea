/** Tests for the review of admitted requests. */
@NullMarked
package dev.skep.admission.access;

import org.jspecify.annotations.NullMarked;
