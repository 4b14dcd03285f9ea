/** Utilities for sending requests to other HTTP servers. */
@NullMarked
package dev.skep.server.http;

import org.jspecify.annotations.NullMarked;
