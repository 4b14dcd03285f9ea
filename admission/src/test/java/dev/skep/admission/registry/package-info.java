/** Tests for assigning registry credentials to services. */
@NullMarked
package dev.skep.admission.registry;

import org.jspecify.annotations.NullMarked;
