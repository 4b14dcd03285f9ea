/** Tests for the admission of networks and their addresses. */
@NullMarked
package dev.skep.admission.network;

import org.jspecify.annotations.NullMarked;
