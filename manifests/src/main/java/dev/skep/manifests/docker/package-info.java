/**
 * Builds the Docker Engine API requests that {@code docker stack deploy} would send for a stack,
 * following the behavior of Docker CLI 28.2. This is the only place where Compose values are mapped
 * to cluster values: the {@code convert} package derives the desired state from these requests. For
 * that purpose, the requests can also contain fields that the API supports but the Docker CLI does
 * not set, such as groups and platforms.
 *
 * <p>A request contains only what the file specifies. Omitted values stay omitted so that the
 * manager's defaults apply, and values that a manager would reject are passed through. Values that
 * the Docker CLI itself rejects are reported as problems with their position. Each value keeps its
 * source position so that later stages can report errors against the file.
 */
@NullMarked
package dev.skep.manifests.docker;

import org.jspecify.annotations.NullMarked;
