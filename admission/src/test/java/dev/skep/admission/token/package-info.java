/** Tests for creating and revoking access tokens. */
@NullMarked
package dev.skep.admission.token;

import org.jspecify.annotations.NullMarked;
