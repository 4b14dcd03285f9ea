package dev.skep.server.cluster.dispatcher.client;

import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.server.cluster.dispatcher.SessionCloseCode;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** The node's end of a connection to a manager. Sending never blocks. */
public interface ManagerLink extends AutoCloseable {
  /** Opens connections to managers. */
  interface Connector {
    /**
     * Connects to a manager.
     *
     * @param address the manager's session address, as host:port
     * @param timeout the timeout for connecting, including the TLS and WebSocket handshakes
     */
    ManagerLink open(String address, Duration timeout) throws IOException, InterruptedException;
  }

  /** An event on the connection. */
  sealed interface Event {
    /** A message was received. */
    record Received(SessionMessage message) implements Event {
      /** Returns only the message type, because the message may contain secrets. */
      @Override
      public String toString() {
        return message.getClass().getSimpleName();
      }
    }

    /**
     * The connection was closed. The code is either a {@link SessionCloseCode} code or a standard
     * WebSocket close code.
     */
    record Closed(int code) implements Event {
      @Override
      public String toString() {
        return SessionCloseCode.of(code)
            .map(SessionCloseCode::description)
            .orElse("connection lost (close code " + code + ")");
      }
    }

    /** Signals that the wait was ended by a call to {@link #wake}. */
    record Woken() implements Event {}
  }

  /** Sends a message. */
  void send(SessionMessage message);

  /** Sends a heartbeat, along with a ping to check that the manager is alive. */
  void sendHeartbeat(SessionMessage.Heartbeat heartbeat);

  /** Waits for the next event, and returns empty if none arrives within the timeout. */
  Optional<Event> next(Duration timeout) throws InterruptedException;

  /** Causes {@link #next} to return promptly. Can be called from any thread. */
  void wake();

  /** Returns the time since anything was last received from the manager. */
  Duration idleTime();

  @Override
  void close();
}
