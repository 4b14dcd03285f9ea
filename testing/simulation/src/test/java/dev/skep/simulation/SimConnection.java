package dev.skep.simulation;

import dev.skep.api.wire.agent.SessionMessage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * A simulated TCP connection between an agent and a manager. Messages arrive in order. The
 * connection breaks if a message is lost or delayed for too long, and each end detects the break
 * after its own random delay. Unlike TCP, it can also deliver a message twice, because sessions
 * must tolerate duplicates.
 */
final class SimConnection {
  private static final long DELIVERY_TIMEOUT = 5_000;
  private static final long RETRY_INTERVAL = 200;
  private static final long MAX_CLOSE_DETECTION_DELAY = 3_000;

  private final SimWorld world;
  private final Endpoint agent;
  private final Endpoint manager;
  private boolean broken;

  SimConnection(SimWorld world, SimHost from, SimHost to) {
    this.world = world;
    agent = new Endpoint(from, to);
    manager = new Endpoint(to, from);
  }

  Endpoint agent() {
    return agent;
  }

  Endpoint manager() {
    return manager;
  }

  private void fail() {
    if (!broken) {
      broken = true;
      agent.notifyClosed();
      manager.notifyClosed();
    }
  }

  /** One endpoint of the connection. */
  final class Endpoint {
    private final SimHost host;
    private final SimHost peer;
    private final Deque<SessionMessage> inbound = new ArrayDeque<>();
    private SimProcess process;
    private Consumer<SessionMessage> messageHandler = message -> {};
    private Runnable closeHandler = () -> {};
    private boolean deliveryScheduled;
    private long blockedMillis;

    private Endpoint(SimHost host, SimHost peer) {
      this.host = host;
      this.peer = peer;
      process = new SimProcess(world.eventQueue());
    }

    /** Returns whether the peer would currently respond to a keepalive. */
    boolean isPeerResponsive() {
      Endpoint other = this == agent ? manager : agent;
      return !broken && other.process.isResponsive() && world.network().areConnected(host, peer);
    }

    SimHost peer() {
      return peer;
    }

    /**
     * Registers the owning process and its handlers for incoming messages and for disconnection.
     */
    void open(SimProcess owner, Consumer<SessionMessage> onMessage, Runnable onClosed) {
      process = owner;
      messageHandler = onMessage;
      closeHandler = onClosed;
    }

    void send(SessionMessage message) {
      Endpoint other = this == agent ? manager : agent;
      if (broken) {
        return;
      }
      if (world.failureRandom().withProbability(world.faultSettings().messageLossRate)) {
        fail();
        return;
      }
      other.inbound.add(message);
      if (!other.deliveryScheduled) {
        other.deliveryScheduled = true;
        world
            .eventQueue()
            .schedule(
                world.latencyRandom().between(0, world.faultSettings().latency), other::deliver);
      }
    }

    private void deliver() {
      if (broken) {
        return;
      }
      if (!world.network().reaches(peer, host)) {
        blockedMillis += RETRY_INTERVAL;
        if (blockedMillis > DELIVERY_TIMEOUT) {
          fail();
        } else {
          world.eventQueue().schedule(RETRY_INTERVAL, this::deliver);
        }
        return;
      }
      blockedMillis = 0;
      if (!process.isAlive()) {
        fail();
        return;
      }
      boolean duplicate =
          world.failureRandom().withProbability(world.faultSettings().duplicationRate);
      SessionMessage message = duplicate ? inbound.element() : inbound.remove();
      process.run(() -> messageHandler.accept(message));
      if (inbound.isEmpty()) {
        deliveryScheduled = false;
      } else {
        world.eventQueue().schedule(world.latencyRandom().between(0, 1), this::deliver);
      }
    }

    /** Closes the connection without invoking this endpoint's disconnection handler. */
    void close() {
      closeHandler = () -> {};
      messageHandler = message -> {};
      fail();
    }

    private void notifyClosed() {
      world
          .eventQueue()
          .schedule(
              world.latencyRandom().between(0, MAX_CLOSE_DETECTION_DELAY),
              () -> process.run(() -> closeHandler.run()));
    }
  }
}
