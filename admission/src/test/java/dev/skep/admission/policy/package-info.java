/** Tests for policy enforcement during admission. */
@NullMarked
package dev.skep.admission.policy;

import org.jspecify.annotations.NullMarked;
