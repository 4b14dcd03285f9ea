/** Tests for the API types that all modules share. */
@NullMarked
package dev.skep.api;

import org.jspecify.annotations.NullMarked;
