package dev.skep.server.leader.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Bytes;
import dev.skep.api.model.Node;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Backoff;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.server.cluster.store.AdmissionFunction;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the runner with a task whose keys are the names of the nodes. */
@Timeout(120)
class LeaderTaskRunnerTest {
  private static final AdmissionFunction WRITE =
      (_, request) -> {
        TransactionBuilder tx = new TransactionBuilder(request, "test");
        tx.create(Samples.backup("written"));
        return tx.build();
      };

  @AutoClose private final TestLeader leader = new TestLeader();
  private final BlockingQueue<String> log = new LinkedBlockingQueue<>();
  private final NodeTask task = new NodeTask();

  @FunctionalInterface
  private interface Body {
    NextStep run(String key, TermContext context) throws InterruptedException;
  }

  private class NodeTask implements LeaderTask<String> {
    final List<TermContext> contexts = new CopyOnWriteArrayList<>();
    final List<Change> observed = new CopyOnWriteArrayList<>();
    volatile Body step = (key, context) -> log("step " + key + " in term " + context.term());
    volatile Body cleanUp = (key, _) -> log("clean up " + key);

    @Override
    public String name() {
      return "test";
    }

    @Override
    public Set<String> keys(ClusterState state) {
      return state.nodesById().stream().map(node -> node.meta().name()).collect(Collectors.toSet());
    }

    @Override
    public boolean affects(Change change, ClusterState state) {
      return change.resource() instanceof Node;
    }

    @Override
    public Activity start(String key, TermContext context) {
      contexts.add(context);
      return new Activity() {
        @Override
        public NextStep step() throws InterruptedException {
          return step.run(key, context);
        }

        @Override
        public void observe(Change change) {
          observed.add(change);
        }

        @Override
        public void cleanUp() throws InterruptedException {
          cleanUp.run(key, context);
        }
      };
    }
  }

  private NextStep log(String entry) {
    log.add(entry);
    return NextStep.ON_CHANGE;
  }

  private void expect(String... entries) throws InterruptedException {
    for (String entry : entries) {
      assertThat(log.poll(60, TimeUnit.SECONDS)).isEqualTo(entry);
    }
  }

  private void add(String key) {
    leader.commit(new Mutation.Put(Samples.node(key)));
  }

  private void remove(String key) {
    leader.commit(new Mutation.Delete(Kind.NODE, Samples.id(key)));
  }

  private void touch(String key) {
    Node node = leader.state().node(Samples.id(key)).orElseThrow();
    boolean active = node.availability() == Node.Availability.ACTIVE;
    leader.commit(
        new Mutation.Put(
            node.withAvailability(active ? Node.Availability.PAUSE : Node.Availability.ACTIVE)));
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(2)).until(condition);
  }

  private void awaitNoThreads() {
    until(() -> leader.metric("active") == 0);
  }

  /** Blocks a step until it is interrupted. */
  private NextStep block(String entry) throws InterruptedException {
    log(entry);
    new Semaphore(0).acquire();
    return NextStep.NOW;
  }

  /** Starts an activity that does nothing, and returns its context. */
  private TermContext startedContext() throws InterruptedException {
    add("a");
    leader.run(task);
    expect("step a in term 1");
    return task.contexts.getFirst();
  }

  @Test
  void keyHasAThreadOnlyWhileItExists() throws Exception {
    leader.run(task);
    assertThat(leader.metric("active")).isZero();

    add("a");
    expect("step a in term 1");
    assertThat(leader.metric("active")).isOne();

    remove("a");
    expect("clean up a");
    awaitNoThreads();
    assertThat(leader.metric("step_duration_seconds")).isOne();
    assertThat(leader.metric("failures")).isZero();
  }

  @Test
  void followerRunsNothingUntilItIsElected() throws Exception {
    leader.depose();
    leader.run(task);
    add("a");
    assertThat(leader.metric("active")).isZero();

    leader.elect();
    expect("step a in term 3");
  }

  @Test
  void leaderWaitsUntilItsStateContainsTheStartOfItsTerm() throws Exception {
    add("a");
    leader.setView(2, true);
    leader.run(task);
    assertThat(leader.metric("active")).isZero();

    leader.startTerm(TestLeader.SELF);
    expect("step a in term 2");
  }

  @Test
  void endOfTheTermInterruptsAStepWithoutACleanup() throws Exception {
    task.step = (_, _) -> block("blocked");
    add("a");
    leader.run(task);
    expect("blocked");

    leader.depose();

    awaitNoThreads();
    assertThat(log).isEmpty();
    assertThat(leader.metric("failures")).isZero();
    assertThat(task.contexts.getFirst().isActive()).isFalse();
  }

  @Test
  void leaderThatStepsDownWithoutASuccessorStops() throws Exception {
    startedContext();

    leader.setView(1, false);

    awaitNoThreads();
  }

  @Test
  void newTermWaitsForAStepOfTheOldTermWhichCannotCommit() throws Exception {
    Semaphore proceed = new Semaphore(0);
    task.step =
        (key, context) -> {
          log(key + " in term " + context.term());
          if (key.equals("a") && context.term() == 1) {
            // Like a library that ignores interrupts and clears their status.
            proceed.acquireUninterruptibly();
            Thread.interrupted();
            assertThatThrownBy(() -> context.commit("test", WRITE))
                .isInstanceOf(InterruptedException.class);
            assertThatThrownBy(() -> Futures.await(context.cluster().submit("test", WRITE)))
                .isInstanceOf(StoreException.StaleTerm.class);
            log("old step ends");
          }
          return NextStep.ON_CHANGE;
        };
    add("a");
    leader.run(task);
    expect("a in term 1");

    leader.elect();
    leader.elect();
    add("b");
    expect("b in term 3");
    proceed.release();

    expect("old step ends", "a in term 3");
    assertThat(leader.state().backups()).isEmpty();
  }

  @Test
  void commitFailsIfTheTermEndsAfterItsEvaluation() {
    TermContext context = TestLeader.contextOf(leader.access());
    leader.store.beforeCommit =
        () -> {
          leader.store.beforeCommit = () -> {};
          leader.elect();
        };

    assertThatThrownBy(() -> context.commit("test", WRITE))
        .isInstanceOf(StoreException.StaleTerm.class);
    assertThat(leader.state().backups()).isEmpty();
  }

  @Test
  void deposedLeaderThatHasNotNoticedCanNeitherConfirmNorWrite() {
    TermContext context = TestLeader.contextOf(leader.access());
    leader.startTerm(Samples.id("other"));

    assertThatThrownBy(context::confirmedState).isInstanceOf(StoreException.StaleTerm.class);
    assertThatThrownBy(() -> context.commit("test", WRITE))
        .isInstanceOf(StoreException.StaleTerm.class);
    assertThatThrownBy(() -> Futures.await(context.cluster().stage("test", Bytes.utf8("key"))))
        .isInstanceOf(StoreException.StaleTerm.class);
  }

  @Test
  void commitWithRetryOutlastsALostQuorum() throws Exception {
    TermContext context = startedContext();
    leader.store.quorumFailures.set(1);

    context.commitWithRetry("test", WRITE);

    assertThat(leader.state().backups()).hasSize(1);
  }

  @Test
  void changeDuringAStepCausesAnotherStep() throws Exception {
    Semaphore proceed = new Semaphore(0);
    task.step =
        (_, _) -> {
          log("step");
          proceed.acquire();
          return NextStep.ON_CHANGE;
        };
    add("a");
    leader.run(task);
    expect("step");

    touch("a");
    proceed.release();

    expect("step");
    assertThat(task.observed).hasSize(1);
  }

  @Test
  void lastOfManyChangesIsAlwaysSeen() {
    AtomicInteger seen = new AtomicInteger();
    AtomicInteger written = new AtomicInteger();
    task.step =
        (_, _) -> {
          seen.set(written.get());
          return NextStep.ON_CHANGE;
        };
    add("a");
    leader.run(task);
    for (int i = 0; i < 300; i++) {
      written.incrementAndGet();
      touch("a");
      if (i % 10 == 9) {
        until(() -> seen.get() == written.get());
      }
    }
  }

  @Test
  void unrelatedChangeDoesNotCauseAStep() throws Exception {
    startedContext();

    leader.commit(new Mutation.Put(Samples.backup("unrelated")));
    remove("a");

    expect("clean up a");
    assertThat(task.observed).isEmpty();
  }

  @Test
  void stepRunsAgainAfterItsDelay() throws Exception {
    AtomicInteger steps = new AtomicInteger();
    task.step =
        (_, _) ->
            switch (steps.incrementAndGet()) {
              case 1 -> NextStep.after(Duration.ofMillis(5));
              case 2 -> NextStep.after(Duration.ofDays(-400_000));
              case 3 -> NextStep.NOW;
              default -> log("done");
            };
    add("a");
    leader.run(task);

    expect("done");
  }

  @Test
  void everyKindOfExceptionIsCountedAndRetried() throws Exception {
    AtomicInteger steps = new AtomicInteger();
    task.step =
        (_, _) ->
            switch (steps.incrementAndGet()) {
              case 1 -> throw new IllegalStateException("injected");
              case 2 -> throw new NoClassDefFoundError("injected");
              case 3 -> throw new InterruptedException("injected");
              case 4 -> throw new StoreException.NoQuorum();
              default -> log("recovered");
            };
    add("a");
    leader.run(task);

    expect("recovered");
    assertThat(leader.metric("failures")).isEqualTo(4);
    assertThat(task.contexts).hasSize(1);
  }

  @Test
  void backoffIgnoresWakeUpsAndOtherKeysButEndsWithTheKey() throws Exception {
    AtomicInteger attempts = new AtomicInteger();
    task.step =
        (key, _) -> {
          if (key.equals("a")) {
            attempts.incrementAndGet();
            throw new IllegalStateException("injected");
          }
          return log("step " + key);
        };
    add("a");
    leader.run(new Backoff(Duration.ofHours(1), Duration.ofHours(1)), task);
    until(() -> leader.metric("failures") == 1);

    add("b");
    expect("step b");
    touch("a");
    expect("step b");
    task.step = (_, _) -> NextStep.ON_CHANGE;
    remove("a");

    expect("clean up a");
    assertThat(attempts).hasValue(1);
  }

  @Test
  void exceptionsOutsideOfStepsDoNotStopTheTask() throws Exception {
    AtomicInteger listings = new AtomicInteger();
    AtomicBoolean started = new AtomicBoolean();
    leader.run(
        new NodeTask() {
          @Override
          public boolean affects(Change change, ClusterState state) {
            throw new IllegalStateException("injected");
          }

          @Override
          public Set<String> keys(ClusterState state) {
            if (state.count(Kind.NODE) > 0 && listings.incrementAndGet() < 3) {
              throw new IllegalStateException("injected");
            }
            return super.keys(state);
          }

          @Override
          public Activity start(String key, TermContext context) {
            if (!started.getAndSet(true)) {
              throw new IllegalStateException("injected");
            }
            return super.start(key, context);
          }
        });

    add("a");

    expect("step a in term 1");
    assertThat(leader.metric("failures")).isEqualTo(4);
  }

  @Test
  void recreatedKeyWaitsForTheCleanupWhichCanUseTheCluster() throws Exception {
    Semaphore proceed = new Semaphore(0);
    task.step = (_, _) -> block("blocked");
    task.cleanUp =
        (_, context) -> {
          log("cleaning");
          proceed.acquire();
          context.commit("test", WRITE);
          log("cleaned");
          throw new IllegalStateException("injected");
        };
    add("a");
    leader.run(task);
    expect("blocked");

    remove("a");
    expect("cleaning");
    add("a");
    remove("a");
    add("a");
    proceed.release();

    expect("cleaned", "blocked");
    assertThat(leader.state().backups()).hasSize(1);
    assertThat(leader.metric("failures")).isOne();
  }

  @Test
  void endOfTheTermInterruptsTheCleanup() throws Exception {
    task.cleanUp = (_, _) -> block("cleaning");
    startedContext();
    remove("a");
    expect("cleaning");

    leader.depose();

    awaitNoThreads();
  }

  @Test
  void awaitReturnsAfterAnyCommitAWakeUpOrItsTimeout() throws Exception {
    AtomicBoolean flag = new AtomicBoolean();
    task.step =
        (_, context) -> {
          log("timeout " + context.await(_ -> false, Duration.ofMillis(1)));
          context.await(state -> state.count(Kind.BACKUP) > 0);
          log("committed");
          context.await(_ -> flag.get());
          return log("woken");
        };
    add("a");
    leader.run(task);
    expect("timeout false");

    leader.commit(new Mutation.Put(Samples.backup("unrelated")));
    expect("committed");
    flag.set(true);
    task.contexts.getFirst().wakeUp();
    expect("woken");
  }

  @Test
  void limitAdmitsTheNextStepWhenOneFailsOrIsCanceled() throws Exception {
    ConcurrencyLimit limit = new ConcurrencyLimit(2);
    Semaphore fail = new Semaphore(0);
    task.cleanUp = (_, _) -> NextStep.NOW;
    task.step =
        (key, context) -> {
          context.acquire(limit);
          context.acquire(limit);
          log(key);
          if (key.equals("a")) {
            fail.acquire();
            throw new IllegalStateException("injected");
          }
          context.await(_ -> false);
          return NextStep.NOW;
        };
    leader.run(new Backoff(Duration.ofHours(1), Duration.ofHours(1)), task);
    add("a");
    expect("a");
    add("b");
    expect("b");
    add("c");
    until(() -> limit.permits.queueLength() == 1);
    add("d");
    until(() -> limit.permits.queueLength() == 2);

    fail.release();
    expect("c");
    remove("b");
    expect("d");
    leader.depose();

    awaitNoThreads();
    assertThat(limit.permits.holders()).isEmpty();
  }

  @Test
  void keysCanChangeWithoutACommit() throws Exception {
    CompletableFuture<Runnable> keysChanged = new CompletableFuture<>();
    List<String> requested = new CopyOnWriteArrayList<>();
    leader.run(
        new NodeTask() {
          @Override
          public Set<String> keys(ClusterState state) {
            return Set.copyOf(requested);
          }

          @Override
          public void onKeysChanged(Runnable callback) {
            keysChanged.complete(callback);
          }
        });

    requested.add("a");
    keysChanged.join().run();

    expect("step a in term 1");
  }

  @Test
  void closeInterruptsStepsAndRemovesTheMetrics() throws Exception {
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    task.step =
        (_, _) -> {
          thread.complete(Thread.currentThread());
          return block("blocked");
        };
    add("a");
    LeaderTaskRunner runner = leader.run(task);
    expect("blocked");

    runner.close();
    add("b");
    leader.elect();

    assertThat(thread.join().getName()).isEqualTo("skep-test");
    thread.join().join();
    assertThat(log).isEmpty();
    assertThat(task.contexts).hasSize(1);
    assertThat(leader.registry.scrape()).isEmpty();
  }

  @Test
  void closeDoesNotWaitForeverForAStepThatIgnoresInterrupts() throws Exception {
    Semaphore proceed = new Semaphore(0);
    task.step =
        (_, context) -> {
          log("blocked");
          proceed.acquireUninterruptibly();
          return log("active: " + context.isActive());
        };
    add("a");
    LeaderTaskRunner runner = leader.run(task);
    expect("blocked");

    runner.close();
    proceed.release();

    expect("active: false");
  }
}
