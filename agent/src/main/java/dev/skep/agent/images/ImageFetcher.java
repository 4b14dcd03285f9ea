package dev.skep.agent.images;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.wire.agent.SessionMessage;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Requests pushed images from the leader, which loads them into the engine. This class is
 * thread-safe.
 */
public final class ImageFetcher {
  /** Interval at which a request is repeated, because the leader may be busy or have changed. */
  private static final Duration REPEAT_INTERVAL = Duration.ofSeconds(1);

  /** Maximum time to wait for a result. The leader reports a stalled transfer much earlier. */
  private static final Duration TIMEOUT = Duration.ofHours(1);

  private final Runnable onRequestPending;
  private final Set<String> unsent = ConcurrentHashMap.newKeySet();
  private final Set<Waiter> waiters = ConcurrentHashMap.newKeySet();

  private record Waiter(
      String image, BlockingQueue<String> error, AtomicReference<List<String>> waitingFor) {}

  /** Creates a fetcher that runs the callback when {@link #pollRequests} has a request to send. */
  public ImageFetcher(Runnable onRequestPending) {
    this.onRequestPending = onRequestPending;
  }

  /**
   * Blocks until the engine has the image.
   *
   * @param onWait repeatedly receives the owners of the transfers that delay this one, if any
   */
  public void fetch(String image, Consumer<List<String>> onWait)
      throws RuntimeFailure.Rejected, InterruptedException {
    Waiter waiter =
        new Waiter(image, new ArrayBlockingQueue<>(1), new AtomicReference<>(List.of()));
    waiters.add(waiter);
    try {
      String error = awaitResult(waiter, onWait);
      if (!error.isEmpty()) {
        throw new RuntimeFailure.Rejected(error);
      }
    } finally {
      waiters.remove(waiter);
      unsent.remove(image);
    }
  }

  private String awaitResult(Waiter waiter, Consumer<List<String>> onWait)
      throws InterruptedException {
    for (long left = TIMEOUT.dividedBy(REPEAT_INTERVAL); left > 0; left--) {
      unsent.add(waiter.image());
      onRequestPending.run();
      String error = waiter.error().poll(REPEAT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      if (error != null) {
        return error;
      }
      onWait.accept(Objects.requireNonNull(waiter.waitingFor().get()));
    }
    return "the leader did not send the image in time; see 'skep status'";
  }

  /** Returns and clears the requests to send. */
  public List<SessionMessage.ImageFetchRequest> pollRequests() {
    return List.copyOf(unsent).stream()
        .filter(unsent::remove)
        .map(SessionMessage.ImageFetchRequest::new)
        .toList();
  }

  public void onStatus(SessionMessage.ImageFetchStatus status) {
    waiters.stream()
        .filter(waiter -> waiter.image().equals(status.image()))
        .forEach(waiter -> waiter.waitingFor().set(status.waitingFor()));
  }

  public void onResult(SessionMessage.ImageFetchResult result) {
    waiters.stream()
        .filter(waiter -> waiter.image().equals(result.image()))
        .forEach(waiter -> waiter.error().offer(result.error()));
  }
}
