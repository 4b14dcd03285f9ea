package dev.skep.admission.gitsync;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.intent.SyncAttempt;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.GitCommit;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.slots.DependencyGate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Records the result of one attempt to apply a commit. All methods reject the request if the
 * attempt {@linkplain SyncAttempt#isCurrent is outdated}.
 *
 * @param commit the details of the attempt's commit
 */
public record SyncAdmission(SyncAttempt attempt, GitCommit commit) {
  /**
   * Adds the record of the sync to the transaction that applies the commit.
   *
   * @param digest the keyed digest of the files that were read
   * @param warnings the warnings about the manifests
   */
  public AdmittedRequest applied(
      ClusterState state,
      Request request,
      AdmittedRequest manifests,
      String digest,
      List<String> warnings) {
    GitSource source = current(state);
    Map<ObjectName, Resource> written = new HashMap<>();
    for (Mutation mutation : manifests.transaction().mutations()) {
      if (mutation instanceof Mutation.Put(Resource resource)) {
        written.put(ObjectName.of(resource), resource);
      }
    }
    List<String> changes =
        manifests.changed().stream()
            .filter(change -> change.kind() != Kind.STACK)
            .map(ObjectChange::summary)
            .toList();
    CommitServices services =
        new CommitServices(
            new ClusterHealth(state, request.receivedAt()), source, manifests.changes(), written);
    boolean converged =
        services.awaited().isEmpty()
            && services.monitored().isEmpty()
            && manifests.changes().stream().noneMatch(it -> it.kind() == Kind.FLOATINGADDRESS);
    GitSync sync =
        newSync(request, converged ? RolloutOutcome.CONVERGED : RolloutOutcome.PROGRESSING)
            .withDigest(digest)
            .withChanges(changes)
            .withProblems(
                Stream.of(
                        warnings.stream(),
                        manifests.warnings().stream().map(AdmissionWarning::message),
                        services.warnings().stream())
                    .flatMap(lines -> lines)
                    .toList())
            .withServices(services.awaited())
            .withMonitored(services.monitored())
            .withMonitor(services.monitor());
    // The commit can contain the manifest of this source.
    GitSource updated = (GitSource) written.getOrDefault(ObjectName.of(source), source);
    List<Event> events = new ArrayList<>(List.of(appliedEvent(source, changes)));
    if (converged) {
      events.add(sync.toEvent(source));
    }
    return record(source, append(supersede(updated), sync).withDrift(List.of()), events, manifests);
  }

  private GitSource supersede(GitSource source) {
    return source.withSyncs(
        source.syncs().stream()
            .map(GitSync::withoutServices)
            .map(sync ->
                sync.outcome() == RolloutOutcome.PROGRESSING
                    ? sync.withOutcome(RolloutOutcome.SUPERSEDED)
                        .withMessage(
                            sync.commit().id().equals(commit.id())
                                ? "the commit was applied again"
                                : "commit " + commit.shortId() + " was applied before it converged")
                    : sync)
            .toList());
  }

  private Event appliedEvent(GitSource source, List<String> changes) {
    String summary = changes.isEmpty() ? "no changes" : String.join("; ", changes);
    return attempt.selfHeal()
        ? event(
            source,
            EventReason.DRIFT_REVERTED,
            "restored commit " + commit.shortId() + ": " + summary)
        : event(
            source,
            EventReason.COMMIT_APPLIED,
            "commit %s by %s (%s): %s"
                .formatted(commit.shortId(), commit.author(), commit.subject(), summary));
  }

  /**
   * Returns whether the commit's files are those of the latest sync. Such a commit is {@linkplain
   * #unchanged only recorded}, so that it neither repeats a failed rollout nor reverts drift.
   */
  public boolean repeatsLatest(String digest) {
    GitSource source = attempt.source();
    return !attempt.selfHeal()
        && !source.spec().resolveImage().equals("always")
        && source
            .latest()
            .filter(
                sync -> sync.generation() == source.generation() && sync.digest().equals(digest))
            .isPresent();
  }

  /** Records a commit that {@linkplain #repeatsLatest repeats the latest sync} with its outcome. */
  public AdmittedRequest unchanged(ClusterState state, Request request) {
    GitSource source = current(state);
    GitSync latest = source.latest().orElseThrow();
    GitSync sync =
        latest
            .withNumber(attempt.number())
            .withCommit(commit)
            .withSelfHeal(false)
            .withAt(request.receivedAt())
            .withChanges(List.of());
    GitSource emptied = source.updateSyncs(latest.revision(), GitSync::withoutServices);
    // The commit can change a dependency that another source applies, so it has its own outcome.
    if (latest.outcome().isOpen() && awaitsOtherStack(state, latest)) {
      sync =
          sync.withRevision(0)
              .withOutcome(RolloutOutcome.PROGRESSING)
              .withMessage("")
              .withCause("");
      emptied = supersede(source);
    }
    return record(
        source, append(emptied, sync), List.of(appliedEvent(source, List.of())), nothing(request));
  }

  private static boolean awaitsOtherStack(ClusterState state, GitSync sync) {
    return sync.services().stream()
        .flatMap(id -> state.serviceRevision(id).stream())
        .filter(revision -> !revision.spec().stackDependencies().isEmpty())
        .anyMatch(revision ->
            state
                .service(revision.service())
                .filter(it -> !it.isRemoving() && !DependencyGate.of(state, it, revision).isOpen())
                .isPresent());
  }

  /**
   * Records that the commit was not applied. Nothing is written if it is still blocked as before.
   *
   * @param outcome {@code REJECTED} or {@code BLOCKED}
   * @param problems at least one error
   * @param cause the {@linkplain GitSync#cause public cause}
   */
  public AdmittedRequest notApplied(
      ClusterState state,
      Request request,
      RolloutOutcome outcome,
      List<String> problems,
      String cause) {
    GitSource source = current(state);
    GitSync sync =
        newSync(request, outcome)
            .withMessage(problems.getFirst())
            .withProblems(problems)
            .withCauseFor(source, cause);
    boolean known =
        source
            .latest()
            .filter(old -> outcome == RolloutOutcome.BLOCKED && isRepeatedBy(old, sync))
            .filter(old -> old.outcome() == outcome && old.problems().equals(sync.problems()))
            .isPresent();
    return known && source.error() == null
        ? nothing(request)
        : record(
            source,
            append(source, sync).withDrift(List.of()),
            List.of(sync.toEvent(source)),
            nothing(request));
  }

  private GitSync newSync(Request request, RolloutOutcome outcome) {
    return new GitSync(
        attempt.number(),
        commit,
        attempt.source().generation(),
        attempt.selfHeal(),
        request.receivedAt(),
        0,
        "",
        outcome,
        "",
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        Duration.ZERO,
        "");
  }

  /** Appends a sync. Repeated retries and self-healing replace each other in the history. */
  private static GitSource append(GitSource source, GitSync sync) {
    List<GitSync> syncs = new ArrayList<>(source.syncs());
    if (!syncs.isEmpty() && isRepeatedBy(syncs.getLast(), sync)) {
      syncs.removeLast();
    }
    syncs.add(sync);
    if (syncs.size() > GitSource.MAX_SYNCS) {
      // The last applied sync is kept, because it identifies what is running.
      boolean keepFirst =
          source.withSyncs(syncs).lastApplied().equals(Optional.of(syncs.getFirst()));
      syncs.remove(keepFirst ? 1 : 0);
    }
    // Self-healing works from memory, so it does not show that the server is reachable.
    return source.withSyncs(syncs).withError(sync.selfHeal() ? source.error() : null);
  }

  private static boolean isRepeatedBy(GitSync old, GitSync next) {
    return old.commit().id().equals(next.commit().id())
        && old.generation() == next.generation()
        && (old.outcome() == RolloutOutcome.BLOCKED
            || (old.selfHeal() && next.selfHeal() && next.outcome().isApplied()));
  }

  private GitSource current(ClusterState state) {
    return state
        .gitSource(attempt.source().id())
        .filter(attempt::isCurrent)
        .orElseThrow(() -> Rejection.failedPrecondition("the Git source changed during the sync"));
  }

  private static Event event(GitSource source, EventReason reason, String message) {
    return Event.of(GitSource.EVENT_SOURCE, source, reason, message);
  }

  private static AdmittedRequest nothing(Request request) {
    return new TransactionBuilder(request, GitSource.EVENT_SOURCE).build();
  }

  private static AdmittedRequest record(
      GitSource before, GitSource after, List<Event> events, AdmittedRequest base) {
    Transaction tx = base.transaction();
    List<Precondition> preconditions = new ArrayList<>(tx.preconditions());
    preconditions.add(Precondition.unchanged(before));
    List<Mutation> mutations = new ArrayList<>(tx.mutations());
    mutations.add(new Mutation.Put(after));
    events.forEach(event -> mutations.add(new Mutation.EmitEvent(event)));
    return base.withTransaction(new Transaction(tx.id(), preconditions, mutations, tx.term()));
  }
}
