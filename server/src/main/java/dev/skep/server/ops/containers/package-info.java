/**
 * Provides exec, file copy and port forwarding for task containers on any node. The routes are part
 * of the native API, but are implemented here because they hijack the client's connection.
 *
 * <p>Only callers that may manage the cluster can use these routes. The manager that receives a
 * request writes an audit log entry with the caller, the task and the action. Environment variables
 * and file contents are never logged.
 */
@NullMarked
package dev.skep.server.ops.containers;

import org.jspecify.annotations.NullMarked;
