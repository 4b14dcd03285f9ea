/** Tests for the native HTTP API and the CLI commands that use it. */
@NullMarked
package dev.skep.server.rest;

import org.jspecify.annotations.NullMarked;
