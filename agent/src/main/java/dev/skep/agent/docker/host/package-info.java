/**
 * Reads from the host's kernel and files what the Engine API does not provide. No class in this
 * package calls the engine.
 */
@NullMarked
package dev.skep.agent.docker.host;

import org.jspecify.annotations.NullMarked;
