/**
 * Converts the API requests for a stack to a {@link dev.skep.api.intent.DesiredStack}, so that skep
 * applies exactly what {@code docker stack deploy} would send. Only engine options and service
 * dependencies, which the requests cannot express, are read directly from the file.
 *
 * <p>Every request value that the model can represent is kept, even if the cluster does not support
 * it yet; a later stage rejects unsupported features. Values that the model cannot represent are
 * reported as problems with their source position. Values that a request omits get Swarm's
 * defaults.
 */
@NullMarked
package dev.skep.manifests.convert;

import org.jspecify.annotations.NullMarked;
