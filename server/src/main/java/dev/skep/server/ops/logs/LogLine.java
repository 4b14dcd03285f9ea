package dev.skep.server.ops.logs;

import io.vertx.core.buffer.Buffer;

/**
 * A line of output from a task.
 *
 * @param nanos the timestamp in nanoseconds since the epoch, according to the clock of the task's
 *     node
 * @param error whether the line was written to standard error
 * @param details the attributes added by the log driver, as {@code key=value,key=value}; often
 *     empty
 * @param text the raw line; ends with a line feed unless it was split and continues in the task's
 *     next line
 * @param continued whether this is a continuation of the previous line
 */
public record LogLine(
    LoggedTask task, long nanos, boolean error, String details, Buffer text, boolean continued) {}
