package dev.skep.agent;

import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.RuntimeFailure;
import java.time.Duration;

/**
 * Tracks whether the container engine responds to pings. Heartbeats carry the result, so that the
 * managers stop using a node whose engine has stopped or hangs. Other engine calls are not suitable
 * for this purpose, because they are infrequent and can be slow on a healthy engine.
 */
public final class EngineProbe {
  /**
   * Interval between pings. With the ping timeout and the managers' grace period, a node whose
   * engine hangs is marked down within 15 seconds.
   */
  private static final Duration INTERVAL = Duration.ofMillis(1_500);

  /** Interval between pings during an outage. It is short so that a recovery is reported soon. */
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);

  private final ContainerRuntime runtime;
  private final Runnable onChanged;
  private volatile String error = "";

  /**
   * Creates a probe, which assumes that the engine responds until the first {@link #check}.
   *
   * @param onChanged called when the result of {@link #error} has changed
   */
  public EngineProbe(ContainerRuntime runtime, Runnable onChanged) {
    this.runtime = runtime;
    this.onChanged = onChanged;
  }

  /** Pings the engine. This method blocks for at most a few seconds. */
  public void check() {
    String before = error;
    try {
      runtime.ping();
      error = "";
    } catch (RuntimeFailure e) {
      // A rejection, for example by an authorization plugin, shows that the engine is running.
      error = e instanceof RuntimeFailure.Unavailable ? e.message() : "";
    }
    if (!error.equals(before)) {
      onChanged.run();
    }
  }

  /** Returns how long to wait before the next {@link #check}. */
  public Duration nextCheckDelay() {
    return error.isEmpty() ? INTERVAL : RETRY_INTERVAL;
  }

  /** Returns why the engine did not respond to the latest ping, or an empty string if it did. */
  public String error() {
    return error;
  }
}
