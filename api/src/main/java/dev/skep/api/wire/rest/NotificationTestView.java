package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The results of testing a notification.
 *
 * @param node the name of the leader, which sent the messages
 * @param results one result for the destination and one for the heartbeat, if they are configured
 */
public record NotificationTestView(String node, List<Result> results) {
  public NotificationTestView {
    results = Immutable.list(results);
  }

  /**
   * The result of one attempt.
   *
   * @param type {@code email}, {@code webhook}, or {@code heartbeat}
   * @param problem the reason why it failed, or empty if it succeeded
   */
  public record Result(String type, String problem) {}
}
