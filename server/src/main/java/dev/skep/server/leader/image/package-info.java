/**
 * Stores the layers of pushed images as files on the nodes, and loads them into the nodes' engines.
 * The cluster state does not record which node has which layer, so managers query the nodes. See
 * docs/internals/images.md.
 */
@NullMarked
package dev.skep.server.leader.image;

import org.jspecify.annotations.NullMarked;
