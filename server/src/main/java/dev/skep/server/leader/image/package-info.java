/**
 * Stores pushed images in the engines of the nodes, and copies them between nodes. Every archive
 * passes through a manager, which verifies it against the image reference. The cluster state does
 * not record which node has which image, because users can remove images at any time.
 */
@NullMarked
package dev.skep.server.leader.image;

import org.jspecify.annotations.NullMarked;
