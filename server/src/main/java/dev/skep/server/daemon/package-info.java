/**
 * The {@code skepd} process: its settings, data directory and logging, and the composition root
 * that wires all components together with plain constructors.
 *
 * <p>At most one process uses a data directory at a time. A startup failure is reported as one line
 * on standard error and an exit code. Containers keep running no matter how the daemon exits.
 */
@NullMarked
package dev.skep.server.daemon;

import org.jspecify.annotations.NullMarked;
