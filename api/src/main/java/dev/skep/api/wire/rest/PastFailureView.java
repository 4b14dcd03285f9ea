package dev.skep.api.wire.rest;

import java.time.Instant;

/**
 * A failure of a service's task, which may no longer be in the task history.
 *
 * @param task the task ID
 * @param name {@code service.slot}, or the service name for a task of a global service
 * @param node the name of the task's node
 * @param at the time of the failure
 * @param cause the error and the last output
 */
public record PastFailureView(
    String task, String name, String node, Instant at, TaskFailureView cause) {}
