package dev.skep.cli.command.base;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Paces the reconnection attempts of a streaming command, so that it survives a skepd restart. */
public final class Reconnector {
  /**
   * Maximum time to wait for the daemon to come back. A restarted manager normally responds within
   * seconds.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final Duration DELAY = Duration.ofMillis(500);

  private final Invocation invocation;
  private final DaemonClient daemon;
  private boolean connectedOnce;
  private @Nullable Instant disconnectedSince;

  /** Creates a reconnector that prints its warnings to the invocation's standard error. */
  public Reconnector(Invocation invocation, DaemonClient daemon) {
    this.invocation = invocation;
    this.daemon = daemon;
  }

  /** Records that the daemon served a stream, which ends the current outage. */
  public void onConnected() {
    connectedOnce = true;
    disconnectedSince = null;
  }

  /** Returns whether a failure is worth a retry. A failure of the first attempt never is. */
  public boolean isRetryable(DaemonException failure) {
    return connectedOnce && failure.isTransient();
  }

  /**
   * Waits until the next attempt is due, and prints a warning once per outage.
   *
   * @return false if the outage has lasted for more than 60 seconds
   */
  public boolean awaitNextAttempt() throws InterruptedException {
    return awaitNextAttempt("lost connection to " + daemon.describeTarget());
  }

  /** Like {@link #awaitNextAttempt()}, but the warning names the given cause. */
  public boolean awaitNextAttempt(String cause) throws InterruptedException {
    Instant now = invocation.clock().instant();
    if (disconnectedSince == null) {
      disconnectedSince = now;
      invocation.out().flush();
      invocation.printNotice("warning: " + cause + "; retrying");
    } else if (now.isAfter(disconnectedSince.plus(TIMEOUT))) {
      return false;
    }
    invocation.sleeper().sleep(DELAY);
    return true;
  }
}
