package dev.skep.server.leader.git;

import dev.skep.admission.gitsync.StatusAdmission;
import dev.skep.api.Id;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.intent.SyncAttempt;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.Change;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.controllers.gitsync.SyncPlanner;
import dev.skep.controllers.gitsync.SyncPlanner.Step;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one loop for each Git source while this manager is the leader, so that a slow server delays
 * only its own source. Without sources, it has no threads. This class is thread-safe.
 */
public final class GitSyncWorker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GitSyncWorker.class);

  private final ClusterAccess cluster;
  private final SourceSynchronizer.Factory synchronizers;
  private final InstantSource clock;
  private final Map<Id, SourceLoop> loops = new HashMap<>();
  private boolean closed;

  /** Creates a worker that starts its loops on the first call of {@link #reconcile}. */
  public GitSyncWorker(
      ClusterAccess cluster, SourceSynchronizer.Factory synchronizers, InstantSource clock) {
    this.cluster = cluster;
    this.synchronizers = synchronizers;
    this.clock = clock;
  }

  /** Reacts to a commit. */
  public synchronized void committed(CommitResult committed) {
    if (loops.isEmpty() && committed.state().count(Kind.GITSOURCE) == 0) {
      return;
    }
    boolean mayDrift = committed.changes().stream().anyMatch(GitSyncWorker::mayBeDrift);
    if (mayDrift) {
      loops.values().forEach(loop -> loop.clusterChanged.set(true));
    }
    if (mayDrift
        || committed.changes().stream()
            .anyMatch(change ->
                change instanceof Change.TermStarted || change.resource() instanceof GitSource)) {
      reconcile();
    }
  }

  /** Status reports keep an object's version, so they are not considered. */
  private static boolean mayBeDrift(Change change) {
    return switch (change) {
      case Change.Updated(GitSource before, GitSource after) -> !before.spec().equals(after.spec());
      case Change.Updated(ScheduledBackup before, ScheduledBackup after) ->
          !before.spec().equals(after.spec())
              || !before.meta().labels().equals(after.meta().labels());
      case Change.Updated(Resource before, Resource after) ->
          isManaged(after) && before.meta().version() != after.meta().version();
      case Change.Created(Resource after) -> isManaged(after);
      case Change.Deleted(Resource before) -> isManaged(before);
      default -> false;
    };
  }

  private static boolean isManaged(Resource resource) {
    return resource.kind() == Kind.SERVICE || ObjectName.KINDS.contains(resource.kind());
  }

  /** Starts, wakes up and stops loops to match the sources and this manager's leadership. */
  public synchronized void reconcile() {
    Set<Id> active =
        closed || !cluster.store().leadership().view().isSelf()
            ? Set.of()
            : cluster.store().state().gitSources().map(GitSource::id).collect(Collectors.toSet());
    loops.forEach((id, loop) -> {
      if (active.contains(id)) {
        loop.wakeUps.release();
      } else {
        loop.stopped = true;
        loop.thread.interrupt();
      }
    });
    loops.keySet().retainAll(active);
    active.forEach(id -> loops.computeIfAbsent(id, SourceLoop::new));
  }

  @Override
  public synchronized void close() {
    closed = true;
    reconcile();
  }

  private final class SourceLoop {
    private final Id id;
    private final SourceSynchronizer synchronizer = synchronizers.create(cluster);
    private final Semaphore wakeUps = new Semaphore(0);
    private final AtomicBoolean clusterChanged = new AtomicBoolean();
    private final Thread thread;
    private volatile boolean stopped;
    private SyncPlanner planner = SyncPlanner.INITIAL;

    SourceLoop(Id id) {
      this.id = id;
      thread = Thread.ofPlatform().daemon().name("skep-git-sync").start(this::run);
    }

    private void run() {
      try {
        while (!stopped) {
          wakeUps.drainPermits();
          @Nullable GitSource source = cluster.store().state().gitSource(id).orElse(null);
          if (source == null) {
            wakeUps.acquire();
          } else {
            step(source);
          }
        }
      } catch (InterruptedException e) {
        LOG.debug("stopped syncing Git source {}", id);
      }
    }

    private void step(GitSource source) throws InterruptedException {
      if (clusterChanged.getAndSet(false)) {
        planner = planner.afterClusterChange(clock.instant());
      }
      try {
        planner = perform(planner.next(source, clock.instant()), source);
      } catch (GitException e) {
        planner = planner.afterFailure(source, clock.instant());
        reportFailure(source, e.reason().wireName(), e.problem());
      } catch (StoreException e) {
        planner = planner.afterFailure(source, clock.instant());
        LOG.warn("cannot sync Git source {}; will retry: {}", source.meta().name(), e.getMessage());
      } catch (RuntimeException e) {
        planner = planner.afterFailure(source, clock.instant());
        LOG.error("failed to sync Git source {}", source.meta().name(), e);
        reportFailure(
            source, "InternalError", "internal error; see the leader's daemon log for details");
      }
    }

    private SyncPlanner perform(Step step, GitSource source)
        throws GitException, InterruptedException {
      return switch (step) {
        case Step.Poll _ -> {
          SyncPlanner next = planner.afterPoll(source, synchronizer.poll(source), clock.instant());
          // If a commit is pending, the download can still fail. Its sync clears the error.
          if (next.pending() == null && source.error() != null) {
            report((state, request) -> StatusAdmission.fetchSucceeded(state, request, id));
          }
          yield next;
        }
        case Step.Apply(SyncAttempt attempt) -> {
          synchronizer.apply(attempt);
          yield planner.afterApply();
        }
        case Step.CheckDrift _ -> {
          synchronizer.checkDrift(source);
          yield planner.afterDriftCheck(cluster.store().state().gitSource(id).orElse(source));
        }
        case Step.Wait(Instant until) -> {
          long millis = Duration.between(clock.instant(), until).toMillis() + 1;
          var _ = wakeUps.tryAcquire(millis, TimeUnit.MILLISECONDS);
          yield planner;
        }
      };
    }

    private void reportFailure(GitSource source, String reason, String message)
        throws InterruptedException {
      report(
          (state, request) -> StatusAdmission.fetchFailed(state, request, source, reason, message));
    }

    /** Writes a status. If that fails, the next poll writes it again. */
    private void report(AdmissionFunction status) throws InterruptedException {
      try {
        cluster.submit(GitSource.EVENT_SOURCE, status).toCompletableFuture().get();
      } catch (ExecutionException e) {
        LOG.warn(
            "cannot store the status of Git source {}: {}", id, Futures.unwrap(e).getMessage());
      }
    }
  }
}
