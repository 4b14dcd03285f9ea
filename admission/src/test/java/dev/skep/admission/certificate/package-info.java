/** Tests the admission of certificates. */
@NullMarked
package dev.skep.admission.certificate;

import org.jspecify.annotations.NullMarked;
