/** Tests of the CLI's client for skepd. */
@NullMarked
package dev.skep.cli.client;

import org.jspecify.annotations.NullMarked;
