package dev.skep.bench.swarm;

import dev.skep.testbed.process.TestBedException;
import java.io.BufferedReader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Counts the container starts and exits of a service from the moment this object is created. It
 * uses engine events, because polling would take CPU time from the system being measured.
 */
final class ContainerEventCounter implements AutoCloseable {
  /**
   * Timeout for container events. It exceeds the duration of any measured operation, even on a busy
   * machine.
   */
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final String service;
  private final List<EngineSocket> engines;
  private final List<EngineSocket.Response> streams = new ArrayList<>();
  private int started;
  private int exited;

  /** Subscribes to events for containers that have the given Swarm service name label. */
  ContainerEventCounter(List<EngineSocket> engines, String service) throws IOException {
    this.service = service;
    this.engines = engines;
    String filters =
        "{\"type\":[\"container\"],\"event\":[\"start\",\"die\"],\"label\":[\"%s\"]}"
            .formatted(label(service));
    for (EngineSocket engine : engines) {
      EngineSocket.Response stream =
          engine.open("GET", "/events?filters=" + EngineSocket.encode(filters), "");
      streams.add(stream);
      Thread.ofPlatform().daemon().start(() -> readEvents(stream.body()));
    }
  }

  /** Returns the {@code key=value} label that identifies a service's containers. */
  static String label(String service) {
    return "com.docker.swarm.service.name=" + service;
  }

  private void readEvents(BufferedReader stream) {
    try {
      String event = stream.readLine();
      while (event != null) {
        count(event.contains("\"Action\":\"start\""));
        event = stream.readLine();
      }
    } catch (IOException e) {
      // The stream was closed because counting has finished.
    }
  }

  private synchronized void count(boolean start) {
    if (start) {
      started++;
    } else {
      exited++;
    }
    notifyAll();
  }

  /**
   * Waits until the given numbers of containers have started and exited since this object was
   * created.
   */
  void await(int starts, int exits) {
    await(
        "%d starts and %d exits".formatted(starts, exits),
        () -> started >= starts && exited >= exits);
  }

  private synchronized void await(String expected, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      long remainingMillis = (deadline - System.nanoTime()) / 1_000_000;
      if (remainingMillis <= 0) {
        throw new TestBedException(
            "%s: %d containers started and %d exited within %d s; expected %s"
                .formatted(service, started, exited, TIMEOUT.toSeconds(), expected));
      }
      try {
        wait(remainingMillis);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new TestBedException("interrupted", e);
      }
    }
  }

  /** Returns the number of the service's containers across all engines, including stopped ones. */
  int countListed() {
    String filters = "{\"label\":[\"%s\"]}".formatted(label(service));
    int total = 0;
    for (EngineSocket engine : engines) {
      try {
        String list =
            engine.call(
                "GET", "/containers/json?all=1&filters=" + EngineSocket.encode(filters), "");
        total += list.split("\"Id\":", -1).length - 1;
      } catch (IOException e) {
        throw new TestBedException("cannot count containers: " + e.getMessage(), e);
      }
    }
    return total;
  }

  @Override
  public void close() throws IOException {
    for (EngineSocket.Response stream : streams) {
      stream.close();
    }
  }
}
