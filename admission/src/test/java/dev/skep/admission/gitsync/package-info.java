/** Tests the admission rules for Git sources. */
@NullMarked
package dev.skep.admission.gitsync;

import org.jspecify.annotations.NullMarked;
