/** Tests the admission rules for decryption keys. */
@NullMarked
package dev.skep.admission.key;

import org.jspecify.annotations.NullMarked;
