/**
 * The shared primitives for retries, rate limits, background work and files. Controllers and
 * admission can use only {@link dev.skep.api.util.Backoff} and {@link dev.skep.api.util.Futures},
 * which are pure.
 */
@NullMarked
package dev.skep.api.util;

import org.jspecify.annotations.NullMarked;
