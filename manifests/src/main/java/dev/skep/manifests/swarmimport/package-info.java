/**
 * Imports a running Docker Swarm as a directory of manifests. The API responses of its managers are
 * converted to one Compose file per stack, native skep documents, and a report.
 *
 * <p>The output is a pure function of the responses, so the same swarm always produces the same
 * directory. Services are decoded by {@link dev.skep.api.wire.docker.ServiceCodec} and written by
 * {@link dev.skep.api.wire.compose.ComposeService}. Each file is then read back with {@link
 * dev.skep.manifests.ManifestReader}, and any setting that does not survive the round trip is
 * listed in the report.
 */
@NullMarked
package dev.skep.manifests.swarmimport;

import org.jspecify.annotations.NullMarked;
