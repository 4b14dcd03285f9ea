/**
 * Validation of the Docker Engine settings that a service can request, using the names and syntax
 * of Docker and Compose.
 */
@NullMarked
package dev.skep.api.validation.engine;

import org.jspecify.annotations.NullMarked;
