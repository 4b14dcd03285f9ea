/**
 * The Docker Engine settings that a service can request, using the names and syntax of Docker and
 * Compose. Both the cluster state and the validation rules depend on this package.
 */
@NullMarked
package dev.skep.api.engine;

import org.jspecify.annotations.NullMarked;
