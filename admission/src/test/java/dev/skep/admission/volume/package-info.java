@NullMarked
package dev.skep.admission.volume;

import org.jspecify.annotations.NullMarked;
