/**
 * Represents services in Compose file syntax. This representation is used for display, for policy
 * evaluation, and for exporting services to files.
 */
@NullMarked
package dev.skep.api.wire.compose;

import org.jspecify.annotations.NullMarked;
