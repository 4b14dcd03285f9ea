/** Tests of importing a Docker Swarm cluster into a directory of manifests. */
@NullMarked
package dev.skep.manifests.swarmimport;

import org.jspecify.annotations.NullMarked;
