/** Tests for replicated and global jobs. Each test checks one of Swarm's rules for these modes. */
@NullMarked
package dev.skep.controllers.job;

import org.jspecify.annotations.NullMarked;
