/** Tests for applying several resources or stacks in one request. */
@NullMarked
package dev.skep.admission.applyset;

import org.jspecify.annotations.NullMarked;
