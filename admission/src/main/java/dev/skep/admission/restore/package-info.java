/** Decides the first state of a cluster that is restored from a backup. */
@NullMarked
package dev.skep.admission.restore;

import org.jspecify.annotations.NullMarked;
