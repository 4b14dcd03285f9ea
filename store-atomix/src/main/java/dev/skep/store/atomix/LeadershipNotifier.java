package dev.skep.store.atomix;

import dev.skep.api.store.Leadership;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the current leadership view and notifies listeners of changes, one at a time, on a serial
 * executor.
 */
final class LeadershipNotifier implements Leadership {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipNotifier.class);

  private final Executor serialExecutor;

  /** Accessed only on the serial executor. */
  private final List<Consumer<View>> listeners = new ArrayList<>();

  private volatile View view = View.none();

  /**
   * Creates a notifier.
   *
   * @param serialExecutor an executor that runs one task at a time, in submission order
   */
  LeadershipNotifier(Executor serialExecutor) {
    this.serialExecutor = serialExecutor;
  }

  @Override
  public View view() {
    return view;
  }

  @Override
  public AutoCloseable listen(Consumer<View> listener) {
    serialExecutor.execute(() -> {
      listeners.add(listener);
      notifyListener(listener, view);
    });
    return () -> serialExecutor.execute(() -> listeners.remove(listener));
  }

  /** Publishes a new view. Must be called on the serial executor. */
  void publish(View next) {
    if (next.equals(view)) {
      return;
    }
    view = next;
    List.copyOf(listeners).forEach(listener -> notifyListener(listener, next));
  }

  private static void notifyListener(Consumer<View> listener, View view) {
    try {
      listener.accept(view);
    } catch (RuntimeException e) {
      LOG.error("leadership listener failed while handling {}", view, e);
    }
  }
}
