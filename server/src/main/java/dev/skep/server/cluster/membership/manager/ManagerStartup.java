package dev.skep.server.cluster.membership.manager;

import dev.skep.admission.decision.Request;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.api.Id;
import dev.skep.server.cluster.membership.Await;
import dev.skep.server.cluster.membership.BootstrapRecord;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.store.atomix.AtomixStore;
import dev.skep.store.atomix.raft.StartMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Starts a manager whose store is open. It joins or bootstraps the cluster and waits until the
 * cluster state is loaded.
 */
final class ManagerStartup {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private final Id self;
  private final AtomixStore store;
  private final MemberFiles files;
  private final Executor executor;
  private final CompletableFuture<Void> loaded = new CompletableFuture<>();
  private volatile Readiness readiness = Readiness.LOADING;

  /**
   * Creates the startup sequence.
   *
   * @param executor the executor for blocking steps
   */
  ManagerStartup(Id self, AtomixStore store, MemberFiles files, Executor executor) {
    this.self = self;
    this.store = store;
    this.files = files;
    this.executor = executor;
  }

  /**
   * Starts the store and loads the cluster state.
   *
   * @param peers the last known managers
   * @return a stage that completes when this manager is up to date and reachable from the leader;
   *     it may never complete without a quorum
   */
  CompletionStage<Void> start(List<MemberRecord.RaftPeer> peers) {
    Set<String> others =
        peers.stream()
            .map(peer -> peer.node().toString())
            .filter(id -> !id.equals(self.toString()))
            .collect(Collectors.toSet());
    // Bootstrap only if a bootstrap record exists. Once the cluster has been created, an empty
    // store means that its files were lost.
    StartMode mode =
        bootstrapRecord().isPresent()
            ? new StartMode.Bootstrap(Set.of(self.toString()))
            : new StartMode.Join(others);
    CompletionStage<Void> upToDate =
        store
            .start(mode)
            .thenRunAsync(() -> bootstrapRecord().ifPresent(this::bootstrapCluster), executor)
            .thenCompose(ignored -> loaded);
    load();
    return others.isEmpty() ? upToDate : upToDate.thenRunAsync(this::awaitReachable, executor);
  }

  private Optional<BootstrapRecord> bootstrapRecord() {
    try {
      return files.bootstrapRecord();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void bootstrapCluster(BootstrapRecord bootstrapRecord) {
    Await.on(store.latest());
    if (store.state().cluster().isEmpty()) {
      Request request = new Request(bootstrapRecord.transaction(), store.state().time(), "init");
      Await.on(
          store.commit(
              NodeAdmission.initialize(
                      store.state(),
                      request,
                      bootstrapRecord.spec(),
                      bootstrapRecord.trust(),
                      bootstrapRecord.firstNode(),
                      bootstrapRecord.unlockKey())
                  .transaction()));
    }
    try {
      files.deleteBootstrapRecord();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Requests the latest state, and retries until it is available. */
  private void load() {
    store
        .latest()
        .handle((latest, failure) ->
            failure == null ? Readiness.of(latest) : Readiness.fromFailure(failure))
        .thenAccept(result -> {
          readiness = result;
          if (isReady()) {
            loaded.complete(null);
          } else {
            CompletableFuture.delayedExecutor(
                    POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS, executor)
                .execute(this::load);
          }
        });
  }

  /** Returns whether the store has loaded the cluster state. */
  Readiness readiness() {
    return readiness;
  }

  /** Returns a stage that completes when the cluster state has been loaded. */
  CompletionStage<Void> loaded() {
    return loaded;
  }

  boolean isReady() {
    return readiness == Readiness.READY;
  }

  /**
   * Waits until the leader has recorded this manager as reachable, so that it is listed as
   * reachable when the join or promotion returns.
   */
  private void awaitReachable() {
    try {
      while (isNotYetReachable()) {
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isNotYetReachable() {
    return store
        .state()
        .node(self)
        .flatMap(node -> Optional.ofNullable(node.manager()))
        .filter(manager -> !Boolean.TRUE.equals(manager.reachable()))
        .isPresent();
  }
}
