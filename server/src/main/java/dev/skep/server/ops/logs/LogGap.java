package dev.skep.server.ops.logs;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import java.util.Optional;

/** Describes requested logs that are missing or incomplete. */
public sealed interface LogGap {
  /** Returns a user-facing message that explains what is missing and why. */
  String message();

  /** Returns whether a log that is known to exist was not read completely. */
  default boolean isReadError() {
    return switch (this) {
      case NodeUnreachable _, Interrupted _, Unreadable _, TooManyListed _, TooManyLogs _ -> true;
      case NotScheduled _, Unlisted _, Deleted _, Truncated _ -> false;
    };
  }

  /** The task has not been assigned to a node yet. */
  record NotScheduled(Id task, String name) implements LogGap {
    @Override
    public String message() {
      return name + " has not been scheduled yet";
    }
  }

  /**
   * A node's engine is unreachable. This is reported once for all tasks on the node.
   *
   * @param task one of the affected tasks
   */
  record NodeUnreachable(LoggedTask task, String reason) implements LogGap {
    /**
     * Returns the reason why a node is unreachable according to the cluster state, or empty if
     * there is none.
     */
    static Optional<String> reason(ClusterState state, Id id) {
      Optional<Node> node = state.node(id);
      return node.isEmpty()
          ? Optional.of("the node has left the cluster")
          : node.filter(it -> it.status().state() == Node.State.DOWN).map(_ -> "the node is down");
    }

    @Override
    public String message() {
      return "no logs from " + task.host() + ": " + reason;
    }
  }

  /** The log stream was interrupted before its end. */
  record Interrupted(LoggedTask task, String reason) implements LogGap {
    @Override
    public String message() {
      return "the log stream of "
          + task.name()
          + " on "
          + task.host()
          + " was interrupted: "
          + reason;
    }
  }

  /**
   * The node cannot provide the log.
   *
   * @param archived whether the log is in the node's archive, for example in a damaged file
   */
  record Unreadable(LoggedTask task, String reason, boolean archived) implements LogGap {
    @Override
    public String message() {
      return "cannot read the logs of " + task.name() + " on " + task.host() + ": " + reason;
    }
  }

  /** A node did not list its archived logs, so it is unknown whether any are missing. */
  record Unlisted(String host, String reason) implements LogGap {
    @Override
    public String message() {
      return "archived logs on " + host + " may be missing: " + reason;
    }
  }

  /** A task's container has been removed, and its log is not in the node's archive. */
  record Deleted(LoggedTask task) implements LogGap {
    @Override
    public String message() {
      return "the log of %s (%s) is missing, because its container and any archived copy were deleted from %s"
          .formatted(task.name(), task.id(), task.host());
    }
  }

  /** A log was too large to be archived completely. */
  record Truncated(LoggedTask task) implements LogGap {
    @Override
    public String message() {
      return "only the last lines of %s (%s) were archived on %s, because its log was too large for the available space"
          .formatted(task.name(), task.id(), task.host());
    }
  }

  /** The manager already holds too many listed logs for other requests. */
  record TooManyListed(int omitted) implements LogGap {
    @Override
    public String message() {
      return "the %d oldest archived logs are omitted, because too many are waiting to be read; close other log streams, or narrow the request with --since and --until"
          .formatted(omitted);
    }
  }

  /** The request selects more task logs than can be read concurrently. */
  record TooManyLogs(int limit) implements LogGap {
    @Override
    public String message() {
      return "cannot read more than "
          + limit
          + " logs at a time, so the oldest tasks are omitted; select fewer services"
          + " or tasks";
    }
  }
}
