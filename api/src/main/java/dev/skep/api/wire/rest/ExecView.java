package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;

/**
 * The status of a command executed in a task's container.
 *
 * @param id the exec ID
 * @param running whether the command is running; false until its connection has been opened
 * @param exitCode the command's exit code, or 0 while it is running
 */
public record ExecView(String id, boolean running, int exitCode) {
  public ExecView {
    id = Immutable.string(id);
  }
}
