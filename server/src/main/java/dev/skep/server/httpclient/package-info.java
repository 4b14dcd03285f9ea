/** Utilities for sending requests to other HTTP servers. */
@NullMarked
package dev.skep.server.httpclient;

import org.jspecify.annotations.NullMarked;
