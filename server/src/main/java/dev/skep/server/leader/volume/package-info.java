/**
 * Copies the data of volumes that are being moved. A move never changes the original. The binding
 * switches in one commit after the copy is verified, so an interruption at any point leaves the
 * volume usable on one of the two nodes.
 */
@NullMarked
package dev.skep.server.leader.volume;

import org.jspecify.annotations.NullMarked;
