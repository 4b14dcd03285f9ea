package dev.skep.cli.command.install;

import dev.skep.api.model.Node;
import dev.skep.api.wire.rest.NodeView;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;

/**
 * The progress of {@code skep cluster maintain} on one node. It is stored in a node label, so that
 * any computer can continue the maintenance, and each step appears in the events and the audit log.
 *
 * @param time when the stage was reached, by the clock of the operator's computer
 * @param operator the process that performs the maintenance, as {@code USER@HOST:PID}
 * @param action a digest of the command and of whether the host reboots
 * @param availability the availability to restore, or empty if there is none
 * @param boot identifies the boot of the host during which the command ran, or is empty
 */
record MaintenanceLabel(
    Stage stage, Instant time, String operator, String action, String availability, String boot) {
  static final String KEY = Node.MAINTENANCE_LABEL;

  /** An old run must not make a later one, such as next month's reboot, skip a node. */
  static final Duration MAX_AGE = Duration.ofHours(24);

  private static final int FIELDS = 6;

  /** The last step that was reached. */
  enum Stage {
    /** A release is installed, and the restart waits. This stage does not hold the lock. */
    PENDING,
    /** The node is being drained, or the command is running. */
    STARTED,
    /** The command has succeeded. The reboot and the health checks remain. */
    CHANGED,
    /** The node is done. The label is removed when all nodes are. */
    FINISHED
  }

  /** Returns a node's label, or empty if it has none or its value is invalid. */
  static Optional<MaintenanceLabel> of(NodeView node) {
    String[] fields = node.labels().getOrDefault(KEY, "").split(",", -1);
    try {
      return fields.length != FIELDS
          ? Optional.empty()
          : Optional.of(
              new MaintenanceLabel(
                  Stage.valueOf(fields[0].toUpperCase(Locale.ROOT)),
                  Instant.parse(fields[1]),
                  fields[2],
                  fields[3],
                  fields[4],
                  fields[5]));
    } catch (IllegalArgumentException | DateTimeParseException _) {
      return Optional.empty();
    }
  }

  /** Returns the label of a node whose maintenance has begun but has not ended. */
  static Optional<MaintenanceLabel> unfinished(NodeView node) {
    return of(node).filter(label -> label.stage == Stage.STARTED || label.stage == Stage.CHANGED);
  }

  /** Returns whether a recent run with the given action has reached exactly the given stage. */
  boolean hasReached(Stage expected, String expectedAction, Instant now) {
    return stage == expected && action.equals(expectedAction) && now.isBefore(time.plus(MAX_AGE));
  }

  MaintenanceLabel withOperator(String successor) {
    return new MaintenanceLabel(stage, time, successor, action, availability, boot);
  }

  /** Returns the value of the label. */
  String text() {
    return String.join(
        ",",
        stage.name().toLowerCase(Locale.ROOT),
        time.truncatedTo(ChronoUnit.SECONDS).toString(),
        operator,
        action,
        availability,
        boot);
  }
}
