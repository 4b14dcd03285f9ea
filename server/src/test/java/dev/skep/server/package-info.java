/** Project-wide layering tests, and helpers for tests that run real skepd processes. */
@NullMarked
package dev.skep.server;

import org.jspecify.annotations.NullMarked;
