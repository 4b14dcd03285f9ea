/**
 * Serves the Docker Engine API on skep's socket. Swarm endpoints are implemented with the use cases
 * in {@code ops}. All other requests are proxied to the local container engine. {@link
 * dev.skep.server.dockerapi.DockerApi} is the entry point.
 *
 * <p>This package contains no business logic. Objects are encoded and decoded only by {@link
 * dev.skep.api.wire.docker}. Only {@link dev.skep.server.dockerapi.DockerErrors} maps failures to
 * status codes and messages. These match Docker Engine 28, including its quirks, because clients
 * depend on them.
 */
@NullMarked
package dev.skep.server.dockerapi;

import org.jspecify.annotations.NullMarked;
