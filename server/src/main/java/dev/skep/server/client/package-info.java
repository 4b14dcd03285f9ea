/** Utilities for sending requests to other HTTP servers. */
@NullMarked
package dev.skep.server.client;

import org.jspecify.annotations.NullMarked;
