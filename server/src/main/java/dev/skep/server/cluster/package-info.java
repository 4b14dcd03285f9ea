/** Cluster membership, certificates, store access, and the connections between nodes. */
@NullMarked
package dev.skep.server.cluster;

import org.jspecify.annotations.NullMarked;
