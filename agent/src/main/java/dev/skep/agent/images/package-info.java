/**
 * Requests pushed images from the leader, and removes unused images when the disk is nearly full.
 *
 * <p>Invariant: an image is removed for lack of space only if skep pulled it, no container uses it,
 * no service needs it and no user has given it another tag.
 */
@NullMarked
package dev.skep.agent.images;

import org.jspecify.annotations.NullMarked;
