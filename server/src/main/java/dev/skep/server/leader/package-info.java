/** Jobs that perform I/O and run only on the leader. */
@NullMarked
package dev.skep.server.leader;

import org.jspecify.annotations.NullMarked;
