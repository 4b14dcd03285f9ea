/** Tests for service admission, spec validation and published ports. */
@NullMarked
package dev.skep.admission.service;

import org.jspecify.annotations.NullMarked;
