package dev.skep.cli.command.install;

import dev.skep.api.Id;
import dev.skep.api.wire.rest.NodeView;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * The work to perform on each drained host.
 *
 * @param name identifies the change, so that a repeated run can recognize its own progress
 * @param change changes the host of a node, or is empty if the host only reboots
 * @param reboot whether to reboot the host after the change
 * @param repeat whether to disregard the progress of an earlier run
 */
record MaintenanceAction(
    String name,
    Optional<BiConsumer<NodeView, RemoteHost>> change,
    boolean reboot,
    boolean repeat) {
  /** The name of an upgrade without a drain. */
  static final String UPGRADE = "upgrade";

  private static final int DIGEST_LENGTH = 8;

  /** Identifies the action without revealing its name, which can be a command with a secret. */
  String digest() {
    String id = Id.derive(new Id(0, 0), reboot + " " + name).toString();
    return id.substring(id.length() - DIGEST_LENGTH);
  }
}
