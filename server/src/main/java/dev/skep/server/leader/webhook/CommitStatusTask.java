package dev.skep.server.leader.webhook;

import dev.skep.admission.gitsync.StatusAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.CommitStatus;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Secret;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DashboardLinks;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.controllers.gitsync.StatusPlanner;
import dev.skep.server.cluster.store.SecretText;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reports the outcomes of commits to their Git servers, as {@link StatusPlanner} schedules it. The
 * keys are the IDs of the sources. The task shares no thread with the syncs, so it cannot delay
 * one.
 */
public final class CommitStatusTask implements LeaderTask<Id>, AutoCloseable {
  /** Number of consecutive failures after which an unavailable server is reported. */
  private static final int FAILURE_THRESHOLD = 3;

  private final Vertx vertx;
  private final HttpProxySettings httpProxy;
  private final InstantSource clock;
  private @Nullable WebhookClient client;

  /**
   * @param clock the cluster's clock
   */
  public CommitStatusTask(Vertx vertx, HttpProxySettings httpProxy, InstantSource clock) {
    this.vertx = vertx;
    this.httpProxy = httpProxy;
    this.clock = clock;
  }

  @Override
  public String name() {
    return "commit-status";
  }

  @Override
  public Set<Id> keys(ClusterState state) {
    return state
        .gitSources()
        .filter(source -> source.spec().reportStatus() != null)
        .map(GitSource::id)
        .collect(Collectors.toSet());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return change.resource() instanceof GitSource
        || (change.resource() instanceof Secret secret
            && state
                .gitSources()
                .anyMatch(it -> it.spec().statusToken().equals(secret.meta().name())));
  }

  @Override
  public Activity start(Id source, TermContext context) {
    return new Reporter(source, context);
  }

  private synchronized WebhookClient client() {
    if (client == null) {
      client = new WebhookClient(vertx, httpProxy);
    }
    return client;
  }

  /** Closes the connections to the servers. Close the runner first. */
  @Override
  public synchronized void close() {
    if (client != null) {
      client.close();
    }
  }

  /** Returns the last status of each commit that the server may show as pending. */
  private static List<CommitStatus> pendingCommits(GitSource source) {
    return source.statuses().stream()
        .filter(it -> it.outcome() == RolloutOutcome.PROGRESSING || !source.reported().contains(it))
        .map(it ->
            it.outcome() == RolloutOutcome.PROGRESSING
                ? new CommitStatus(it.commit(), it.sync(), RolloutOutcome.SUPERSEDED, "")
                : it)
        .toList();
  }

  private record Pending(GitSource source, Optional<String> token) {
    boolean hasReceiverOf(GitSource current) {
      return source.spec().url().equals(current.spec().url())
          && contextOf(source).equals(contextOf(current));
    }

    private static String contextOf(GitSource source) {
      return Objects.requireNonNull(source.spec().reportStatus()).context();
    }
  }

  private final class Reporter implements Activity {
    private final Id id;
    private final TermContext context;
    private StatusPlanner planner = StatusPlanner.INITIAL;

    /** The settings of the failed requests. A change may fix them. */
    private List<Object> inputs = List.of();

    /** The source as last seen with a pending status, and its token, which is deleted with it. */
    private @Nullable Pending pending;

    Reporter(Id id, TermContext context) {
      this.id = id;
      this.context = context;
    }

    @Override
    public NextStep step() throws InterruptedException {
      ClusterState state = context.state();
      @Nullable GitSource source = state.gitSource(id).orElse(null);
      if (source == null || source.spec().reportStatus() == null) {
        return NextStep.ON_CHANGE;
      } else if (pending != null && !pending.hasReceiverOf(source)) {
        cleanUp();
      }
      pending = pendingCommits(source).isEmpty() ? null : new Pending(source, readToken(source));
      if (source.unreported().isEmpty()) {
        return NextStep.ON_CHANGE;
      }
      List<Object> current =
          List.of(
              source.spec(),
              source.generation(),
              state.idByName(Kind.SECRET, source.spec().statusToken()).flatMap(state::secret));
      planner = current.equals(inputs) ? planner : StatusPlanner.INITIAL;
      inputs = current;
      CommitStatus status = planner.next(source).orElseThrow();
      Instant now = clock.instant();
      if (planner.dueAt(status).isAfter(now)) {
        return NextStep.after(Duration.between(now, planner.dueAt(status)));
      }
      // A deposed leader must not replace the status that its successor has sent.
      if (context.confirmedState().gitSource(id).filter(source::equals).isPresent()) {
        report(source, status);
      }
      return NextStep.NOW;
    }

    /** Ends the pending statuses that the source no longer reports, with one attempt for each. */
    @Override
    public void cleanUp() throws InterruptedException {
      Pending last = pending;
      pending = null;
      if (last != null) {
        for (CommitStatus status : pendingCommits(last.source())) {
          send(last.source(), last.token(), status);
        }
      }
    }

    private void report(GitSource source, CommitStatus status) throws InterruptedException {
      DeliveryResult result = send(source, readToken(source), status);
      boolean rejected = result instanceof DeliveryResult.Rejected;
      String problem =
          result.problem().isEmpty() ? "" : "cannot report commit statuses: " + result.problem();
      planner =
          problem.isEmpty()
              ? planner.afterSuccess(status)
              : planner.afterFailure(source, status, rejected, clock.instant());
      if (problem.isEmpty() || rejected || planner.failures(status) >= FAILURE_THRESHOLD) {
        context.commitWithRetry(
            GitSource.EVENT_SOURCE,
            (state, request) -> StatusAdmission.reported(state, request, source, status, problem));
      }
    }

    private Optional<String> readToken(GitSource source) {
      return context
          .cluster()
          .readSecret(source.spec().statusToken())
          .flatMap(SecretText::of)
          .filter(it -> it.matches("\\p{Graph}+"));
    }

    private DeliveryResult send(GitSource source, Optional<String> token, CommitStatus status)
        throws InterruptedException {
      if (token.isEmpty()) {
        return new DeliveryResult.Rejected(
            "secret %1$s does not exist or is not a token; store one with 'skep secret create' or 'skep secret update'"
                .formatted(source.spec().statusToken()));
      }
      CommitStatusRequest request =
          new CommitStatusRequest(
              source, Objects.requireNonNull(source.spec().reportStatus()), status);
      WebhookMessage message;
      try {
        message =
            request.toMessage(token.get(), DashboardLinks.of(context.state(), Optional.of(source)));
      } catch (IllegalArgumentException _) {
        return new DeliveryResult.Rejected(
            "the API's URL does not follow from that of the repository; set spec.reportStatus.apiUrl");
      }
      return Futures.await(client().send(message, request::result));
    }
  }
}
