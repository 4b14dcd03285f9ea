package dev.skep.server.leader.runtime;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.util.Backoff;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.store.ControllableStore;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.SummarySnapshot.SummaryDataPointSnapshot;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A manager with an in-memory store, whose elections the test controls. It starts as the leader.
 * Commits reach the runner before {@link #commit(Mutation...)} returns.
 */
public final class TestLeader implements AutoCloseable {
  /** The manager's node ID. */
  public static final Id SELF = Samples.id("n");

  private static final Backoff SHORT = new Backoff(Duration.ofMillis(1), Duration.ofMillis(20));

  private final SecureRandom random = new SecureRandom();
  private final Store delegate;
  private final ClusterAccess access;
  private final List<LeaderTaskRunner> runners = new CopyOnWriteArrayList<>();

  final PrometheusRegistry registry = new PrometheusRegistry();

  /** The store that tasks use. Its failures do not affect {@link #commit(Mutation...)}. */
  final ControllableStore store;

  public TestLeader() {
    this(InstantSource.system());
  }

  public TestLeader(InstantSource clock) {
    delegate = new InMemoryStore(SELF, clock, Runnable::run);
    store = new ControllableStore(delegate, ControllableStore.leaderView(SELF));
    EnvelopeCipher cipher = new EnvelopeCipher(ClusterKey.generate(random), random);
    access = new ClusterAccess(store, cipher, clock, random);
  }

  /** Returns a context for calling the steps of a task directly, without wake-ups. */
  public static TermContext contextOf(ClusterAccess access) {
    return new TermContext(access, access.store().state().term(), new Signal());
  }

  public ClusterAccess access() {
    return access;
  }

  public ClusterState state() {
    return delegate.state();
  }

  /** Runs tasks with a short backoff until this manager is closed. */
  public LeaderTaskRunner run(LeaderTask<?>... tasks) {
    return run(SHORT, tasks);
  }

  LeaderTaskRunner run(Backoff backoff, LeaderTask<?>... tasks) {
    LeaderTaskRunner runner = new LeaderTaskRunner(access, List.of(tasks), registry, backoff);
    runners.add(runner);
    return runner;
  }

  /** Returns a metric of the first task, by its name without the common prefix. */
  public double metric(String name) {
    DataPointSnapshot point =
        registry.scrape().stream()
            .filter(it -> it.getMetadata().getName().equals("skep_background_task_" + name))
            .findFirst()
            .orElseThrow()
            .getDataPoints()
            .getFirst();
    return switch (point) {
      case CounterDataPointSnapshot counter -> counter.getValue();
      case GaugeDataPointSnapshot gauge -> gauge.getValue();
      default -> (double) ((SummaryDataPointSnapshot) point).getCount();
    };
  }

  public void commit(Mutation... mutations) {
    commit(List.of(mutations));
  }

  public void commit(List<Mutation> mutations) {
    delegate.commit(Transaction.of(Id.random(random), mutations)).toCompletableFuture().join();
  }

  /** Makes this manager the leader of a new term. */
  public void elect() {
    setView(startTerm(SELF), true);
  }

  /** Makes another manager the leader of a new term. */
  public void depose() {
    setView(startTerm(Samples.id("other")), false);
  }

  /** Sets whether a quorum confirms this manager, without a change of its view. */
  public void setQuorum(boolean hasQuorum) {
    store.hasQuorum = hasQuorum;
  }

  /** Wakes up all activities, for example after the test has advanced the clock. */
  public void wakeUp() {
    store.setView(store.leadership().view());
  }

  /** Starts the next term in the state without a change of this manager's view, and returns it. */
  public long startTerm(Id leader) {
    long term = state().term() + 1;
    Transaction start =
        Transaction.of(Id.random(random), List.of(new Mutation.StartTerm(term, leader)));
    delegate.commit(start.withTerm(term)).toCompletableFuture().join();
    return term;
  }

  void setView(long term, boolean isSelf) {
    store.setView(
        new Leadership.View(term, Optional.of(isSelf ? SELF : Samples.id("other")), isSelf));
  }

  @Override
  public void close() {
    runners.forEach(LeaderTaskRunner::close);
    delegate.close();
  }
}
