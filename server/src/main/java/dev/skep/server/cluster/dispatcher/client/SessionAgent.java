package dev.skep.server.cluster.dispatcher.client;

import dev.skep.api.model.Node;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The operations that a session needs from the node's agent. Methods are called by one thread at a
 * time.
 */
public interface SessionAgent {
  /** Returns the description of this host. May query the engine. */
  Node.Description describe();

  /**
   * Returns whether the engine may have been restarted or reconfigured since the previous call.
   * Heartbeats miss a restart that is short, or during which systemd holds the engine's socket.
   */
  default boolean pollEngineRestart() {
    return false;
  }

  /** Returns the tasks for {@link SessionMessage.Hello#terminated}. May query the engine. */
  default List<SessionMessage.TaskReport> terminatedTasks() {
    return List.of();
  }

  /** Returns the digests of the network state segments that the next session can reuse. */
  List<String> networkSegments();

  /**
   * Applies an update to the node's networks.
   *
   * @return true if the update is in sequence; if false, the session must be restarted
   */
  boolean applyNetworks(Networks change);

  /** Returns how soon a task stops without a manager, or empty if all tasks keep running. */
  default Optional<Duration> shortestLease() {
    return Optional.empty();
  }

  /** Returns the heartbeat to send now. Must return quickly. */
  Heartbeat heartbeat();

  /**
   * Called when a new session starts. Report numbering restarts at 1, and unacknowledged reports
   * are sent again.
   */
  void onSessionStart();

  /** Called when a session, or an attempt to open one, has ended. */
  default void onSessionEnd() {}

  /** Called before the tasks are stopped because the cluster no longer accepts this host. */
  default void onRejected() {}

  /** Receives the cluster's feature level, above which the agent must report nothing. */
  default void onFeatureLevel(int level) {}

  /**
   * Applies task assignments.
   *
   * @return true if they are in sequence; if false, the session must be restarted
   */
  boolean assign(Assignments assignments);

  /** Returns the next reports to send, or empty if there are none. */
  Optional<Reports> nextReports();

  /**
   * Returns the requests that are ready to be sent to the manager.
   *
   * @param due whether earlier requests are due to be repeated
   */
  List<SessionMessage> pendingRequests(boolean due);

  /**
   * Handles the image pulls that a manager requests, the node's volumes, the proxy's configuration,
   * or a response to a request sent in this session.
   */
  void onResponse(SessionMessage response);

  /** Called when this session's reports up to the given number have been committed. */
  void onAcknowledged(long number);
}
