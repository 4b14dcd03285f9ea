package dev.skep.server.leader.git;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.gitsync.StatusAdmission;
import dev.skep.api.Id;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.intent.SyncAttempt;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Resource;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.compose.ManifestSpecs;
import dev.skep.controllers.gitsync.SyncPlanner;
import dev.skep.controllers.gitsync.SyncPlanner.Step;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Syncs the Git sources. The keys are their IDs, so a slow server delays only its own source. */
public final class GitSyncTask implements LeaderTask<Id> {
  private static final Logger LOG = LoggerFactory.getLogger(GitSyncTask.class);

  private final SourceSynchronizer.Factory synchronizers;
  private final InstantSource clock;

  /**
   * @param clock the cluster's clock
   */
  public GitSyncTask(SourceSynchronizer.Factory synchronizers, InstantSource clock) {
    this.synchronizers = synchronizers;
    this.clock = clock;
  }

  @Override
  public String name() {
    return "git-sync";
  }

  @Override
  public Set<Id> keys(ClusterState state) {
    return state.gitSources().map(GitSource::id).collect(Collectors.toSet());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return change.resource() instanceof GitSource
        || (state.count(Kind.GITSOURCE) > 0 && mayBeDrift(change));
  }

  /** Comparing the manifests of a large repository with the cluster can take seconds. */
  @Override
  public boolean needsPlatformThread() {
    return true;
  }

  @Override
  public Activity start(Id source, TermContext context) {
    return new SourceActivity(source, context);
  }

  private static boolean mayBeDrift(Change change) {
    return switch (change) {
      case Change.Updated(Resource before, Resource after) ->
          ManifestSpecs.mayDiffer(before, after);
      case Change.Created(Resource after) -> isManaged(after);
      case Change.Deleted(Resource before) -> isManaged(before);
      default -> false;
    };
  }

  private static boolean isManaged(Resource resource) {
    return ManifestKind.declaring(resource.kind()).isPresent();
  }

  private final class SourceActivity implements Activity {
    private final Id id;
    private final TermContext context;
    private final SourceSynchronizer synchronizer;
    private final AtomicBoolean clusterChanged = new AtomicBoolean();
    private SyncPlanner planner = SyncPlanner.INITIAL;

    SourceActivity(Id id, TermContext context) {
      this.id = id;
      this.context = context;
      this.synchronizer = synchronizers.create(context.cluster());
    }

    @Override
    public void observe(Change change) {
      if (mayBeDrift(change)) {
        clusterChanged.set(true);
      }
    }

    @Override
    public NextStep step() throws InterruptedException {
      @Nullable GitSource source = context.state().gitSource(id).orElse(null);
      if (source == null) {
        return NextStep.ON_CHANGE;
      }
      if (clusterChanged.getAndSet(false)) {
        planner = planner.afterClusterChange(clock.instant());
      }
      Step step = planner.next(source, clock.instant());
      try {
        planner = perform(step, source);
      } catch (GitException e) {
        planner = planner.afterFailure(source, clock.instant());
        reportFailure(source, e.reason().wireName(), e.problem());
      } catch (RuntimeException | Error e) {
        planner = planner.afterFailure(source, clock.instant());
        if (!(e instanceof StoreException)) {
          reportFailure(
              source, "InternalError", "internal error; see the leader's daemon log for details");
        }
        throw e;
      }
      return step instanceof Step.Wait(Instant until)
          ? NextStep.after(Duration.between(clock.instant(), until))
          : NextStep.NOW;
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
          yield planner.afterDriftCheck(context.state().gitSource(id).orElse(source));
        }
        case Step.Wait _ -> planner;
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
        context.commit(GitSource.EVENT_SOURCE, status);
      } catch (StoreException | RejectedException e) {
        LOG.warn("cannot store the status of Git source {}: {}", id, e.getMessage());
      }
    }
  }
}
