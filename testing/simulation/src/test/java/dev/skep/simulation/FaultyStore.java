package dev.skep.simulation;

import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.store.Subscription;
import dev.skep.api.store.WatchHub;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated manager's store. It holds a lagging replica of the committed history, and its commits
 * can fail in every way that the {@link Store} contract allows.
 */
final class FaultyStore implements Store {
  /**
   * Number of commits retained for watches. Simulated watchers never fall behind, so a short
   * history is enough.
   */
  private static final int WATCH_HISTORY_SIZE = 100;

  private final SimConsensus replication;
  private final SimHost host;
  private final Deque<CommitResult> inbound = new ArrayDeque<>();
  private final List<Consumer<Leadership.View>> listeners = new ArrayList<>();
  private final WatchHub watches;
  private @Nullable SimProcess process;
  private ClusterState state;
  private Leadership.View view = Leadership.View.none();
  private boolean deliveryScheduled;

  FaultyStore(SimConsensus replication, SimHost host, ClusterState start) {
    this.replication = replication;
    this.host = host;
    this.state = start;
    watches = new WatchHub(start.revision(), Runnable::run, WATCH_HISTORY_SIZE);
  }

  SimHost host() {
    return host;
  }

  /**
   * Attaches a new process to the store. The replica retains its state from the previous process.
   */
  void open(SimProcess owner) {
    process = owner;
    updateView(new Leadership.View(state.term(), Optional.empty(), false));
  }

  /** Returns whether the owning process is alive and not frozen. */
  boolean isResponsive() {
    return process != null && process.isResponsive();
  }

  SimProcess process() {
    if (process == null) {
      throw new IllegalStateException("no process has opened the store of " + host.name());
    }
    return process;
  }

  @Override
  public ClusterState state() {
    return state;
  }

  @Override
  public CompletionStage<ClusterState> latest() {
    return replication.latest(this);
  }

  @Override
  public CompletionStage<CommitResult> commit(Transaction transaction) {
    return replication.commit(this, transaction);
  }

  @Override
  public Subscription watch(Revision after, Consumer<CommitResult> listener) {
    return watches.watch(after, listener);
  }

  @Override
  public Leadership leadership() {
    return new Leadership() {
      @Override
      public View view() {
        return view;
      }

      @Override
      public AutoCloseable listen(Consumer<View> listener) {
        listeners.add(listener);
        listener.accept(view);
        return () -> listeners.remove(listener);
      }
    };
  }

  /** Queues a commit for replication to this store. */
  void receive(CommitResult committed) {
    inbound.add(committed);
  }

  /**
   * Returns true if commits are queued and no delivery is scheduled yet. In that case, the delivery
   * is marked as scheduled and the caller must schedule it.
   */
  boolean claimDelivery() {
    boolean needed = !inbound.isEmpty() && !deliveryScheduled;
    deliveryScheduled |= needed;
    return needed;
  }

  void deliveryStarted() {
    deliveryScheduled = false;
  }

  /** Applies the queued commits up to the given revision. */
  void catchUp(Revision to) {
    while (!inbound.isEmpty() && inbound.element().revision().compareTo(to) <= 0) {
      CommitResult next = inbound.remove();
      state = next.state();
      for (Change change : next.changes()) {
        if (change instanceof Change.TermStarted(long term, var leader)) {
          updateView(new Leadership.View(term, Optional.of(leader), leader.equals(host.node())));
        }
      }
      watches.add(next).run();
    }
  }

  /**
   * Gives up leadership of the given term, as a leader does when it detects that it cannot reach
   * the other managers.
   */
  void stepDown(long term) {
    if (view.term() == term && view.isSelf()) {
      updateView(new Leadership.View(term, Optional.empty(), false));
    }
  }

  private void updateView(Leadership.View changed) {
    if (!changed.equals(view)) {
      view = changed;
      List.copyOf(listeners).forEach(listener -> listener.accept(changed));
    }
  }

  @Override
  public void close() {
    watches.close();
    listeners.clear();
  }
}
