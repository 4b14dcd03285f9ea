package dev.skep.agent.transfer;

import dev.skep.agent.transfer.TransferMessage.Accepted;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A manager's permission to continue a pass whose data it does not relay. Each message of the
 * manager renews the lease, so a manager that is frozen or partitioned loses it.
 */
final class PassLease {
  /** A manager sends a heartbeat every second, but can share a congested link with the data. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(PassLease.class);

  private final CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile long renewedAt = System.nanoTime();

  private PassLease() {}

  /**
   * Starts a lease, which becomes the only reader of the control connection.
   *
   * @param onEnd called when the manager disconnects or the lease expires; must close the link
   */
  static PassLease start(TransferLink control, Runnable onEnd) {
    PassLease lease = new PassLease();
    Thread reader = Thread.startVirtualThread(() -> lease.read(control));
    Thread.startVirtualThread(() -> lease.watch(reader, onEnd));
    return lease;
  }

  private void read(TransferLink control) {
    try {
      while (true) {
        if (control.read().message() instanceof Accepted) {
          confirmed.complete(true);
        }
        renewedAt = System.nanoTime();
      }
    } catch (IOException _) {
      // The manager has disconnected, which is how every pass ends.
    }
  }

  private void watch(Thread reader, Runnable onEnd) {
    try {
      Duration remaining = TIMEOUT;
      while (remaining.isPositive() && !reader.join(remaining)) {
        remaining = TIMEOUT.minusNanos(System.nanoTime() - renewedAt);
      }
      if (!remaining.isPositive()) {
        LOG.warn(
            "stopped a volume transfer, because its manager has sent nothing for {} s",
            TIMEOUT.toSeconds());
      }
    } catch (InterruptedException _) {
      // Ending the lease early is safe.
    }
    try {
      onEnd.run();
    } finally {
      confirmed.complete(false);
      ended.complete(null);
    }
  }

  /**
   * Waits until the manager has responded to {@link Accepted}, and fails if the lease ends first.
   */
  void awaitConfirmation() throws IOException {
    if (!confirmed.join()) {
      throw new IOException("the request was canceled");
    }
  }

  /** Waits until the manager has disconnected or the lease has expired. */
  void awaitEnd() {
    ended.join();
  }
}
