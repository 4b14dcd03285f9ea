package dev.skep.cli.command.install;

import dev.skep.api.Id;

/**
 * The work that {@code skep cluster maintain} performs on each host.
 *
 * @param command the shell command to run as root, or empty for none
 * @param reboot whether to reboot the host after the command
 * @param repeat whether to disregard the progress of an earlier run
 */
record MaintenanceAction(String command, boolean reboot, boolean repeat) {
  private static final int DIGEST_LENGTH = 8;

  /** Identifies the action without revealing the command, which can contain a secret. */
  String digest() {
    String id = Id.derive(new Id(0, 0), reboot + " " + command).toString();
    return id.substring(id.length() - DIGEST_LENGTH);
  }

  /** Returns the steps as a phrase that follows "will". */
  String describe() {
    if (command.isEmpty()) {
      return "reboot";
    }
    return reboot ? "run the command and reboot" : "run the command";
  }
}
