/**
 * Monitors the disks of a node and reclaims space. Decides which images may be downloaded and which
 * tasks are evicted.
 */
@NullMarked
package dev.skep.agent.disk;

import org.jspecify.annotations.NullMarked;
