/** Issues tokens, and signs in the users of identity providers. */
@NullMarked
package dev.skep.server.ops.identity;

import org.jspecify.annotations.NullMarked;
