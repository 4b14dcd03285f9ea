/** Tests the roles and limits of clients across both APIs. */
@NullMarked
package dev.skep.server.access;

import org.jspecify.annotations.NullMarked;
