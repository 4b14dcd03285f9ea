/**
 * Utilities for starting, waiting for, and killing local processes, and for installing required
 * tools. Processes are identified by PID and start time, never by name.
 */
@NullMarked
package dev.skep.testbed.process;

import org.jspecify.annotations.NullMarked;
