package dev.skep.server.ops.git;

import dev.skep.admission.decision.Consent;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.gitsync.DriftReport;
import dev.skep.admission.gitsync.Handover;
import dev.skep.admission.gitsync.StatusAdmission;
import dev.skep.admission.gitsync.SyncAdmission;
import dev.skep.api.Bytes;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.intent.Problem;
import dev.skep.api.intent.SyncAttempt;
import dev.skep.api.model.GitCommit;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.manifests.ReadResult;
import dev.skep.server.audit.AuditLog;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.git.GitException;
import dev.skep.server.leader.git.GitRemote;
import dev.skep.server.leader.git.SourceManifests;
import dev.skep.server.leader.git.SourceSynchronizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.identity.IssuerCheck;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.stacks.ApplyOperation;
import dev.skep.server.ops.stacks.RouteSecretCheck;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Applies the commits of one Git source with the same operation as {@code skep apply}. */
public final class ManifestSynchronizer implements SourceSynchronizer {
  private final ClusterAccess cluster;
  private final GitClient git;
  private final ImageLookup images;
  private final AuditLog auditLog;
  private final SourceDirectory others;
  private @Nullable Parsed cached;

  /** The manifests of one commit, as one generation of the source reads them. */
  private record Parsed(GitCommit commit, long generation, ReadResult manifests) {}

  public ManifestSynchronizer(
      ClusterAccess cluster, GitClient git, ImageLookup images, AuditLog auditLog) {
    this.cluster = cluster;
    this.git = git;
    this.images = images;
    this.auditLog = auditLog;
    this.others = new SourceDirectory(cluster, git);
  }

  @Override
  public String poll(GitSource source) throws GitException, InterruptedException {
    return git.poll(GitRemote.of(cluster, source.spec()));
  }

  /** Returns the manifests of a commit, or those of a newer one if the ref has moved. */
  private Parsed load(GitSource source, String commit) throws GitException, InterruptedException {
    @Nullable Parsed parsed = cached;
    if (parsed == null
        || !parsed.commit().id().equals(commit)
        || parsed.generation() != source.generation()) {
      GitSourceSpec spec = source.spec();
      Set<ObjectName> prunable = new Handover(cluster.store().state(), source, Set.of()).pruned();
      parsed =
          git.fetch(
              GitRemote.of(cluster, spec),
              spec.ref(),
              checkout ->
                  new Parsed(
                      checkout.commit(),
                      source.generation(),
                      new SourceManifests(spec, checkout).read(true, prunable)));
      cached = parsed;
    }
    return parsed;
  }

  @Override
  public void apply(SyncAttempt attempt) throws GitException, InterruptedException {
    Parsed parsed;
    try {
      parsed = load(attempt.source(), attempt.commit());
    } catch (GitException e) {
      if (e.reason() != HealthReason.TOO_LARGE) {
        throw e;
      }
      // Recording it as rejected keeps each poll from downloading it again.
      notApplied(
          new SyncAdmission(attempt, new GitCommit(attempt.commit(), "", "")),
          RolloutOutcome.REJECTED,
          List.of(e.problem()),
          e.reason().wireName());
      return;
    }
    if (attempt.selfHeal() && !parsed.commit().id().equals(attempt.commit())) {
      return;
    }
    SyncAdmission sync = new SyncAdmission(attempt, parsed.commit());
    try {
      apply(sync, parsed.manifests());
    } catch (OperationException | RejectedException | StoreException.Rejected e) {
      // Another source may have claimed an object in the meantime.
      boolean raced =
          parsed.manifests() instanceof ReadResult.Accepted accepted
              && OperationException.of(e).reason() == OperationException.Reason.ALREADY_EXISTS
              && !handover(attempt.source(), accepted).conflicts(Set.of()).isEmpty();
      notApplied(
          sync,
          raced ? RolloutOutcome.BLOCKED : RolloutOutcome.REJECTED,
          problems(OperationException.of(e)),
          cause(OperationException.of(e)));
    }
  }

  /** The errors themselves can quote a variable or a secret's file. */
  private static String cause(OperationException failure) {
    return Strings.camelCase(failure.reason().name())
        + failure.problems().stream()
            .min(Comparator.comparing(ManifestProblem::severity))
            .filter(it -> !it.file().isEmpty())
            .map(it ->
                " in "
                    + SourceManifests.relativize(it.file())
                    + (it.line() > 0 ? ":" + it.line() : ""))
            .orElse("");
  }

  private void apply(SyncAdmission sync, ReadResult manifests) throws InterruptedException {
    GitSource source = sync.attempt().source();
    ChangeRequest change =
        ChangeRequest.of(cluster, source, sync.commit().id())
            .withConsent(new Consent(sync.attempt().isForced(), sync.attempt().abandonedVolumes()))
            .withAdvice(needed ->
                "run 'skep git sync %s %s'".formatted(needed.flags(), source.meta().name()));
    ReadResult.Accepted accepted = ApplyOperation.prepare(change, manifests);
    RouteSecretCheck.check(change, accepted, Set.of());
    String digest = digest(accepted);
    if (sync.repeatsLatest(digest)) {
      Futures.await(cluster.submit(GitSource.EVENT_SOURCE, sync::unchanged));
      return;
    }
    Handover handover = handover(source, accepted);
    Set<ObjectName> transferred = others.transferred(handover);
    List<String> conflicts = new ArrayList<>();
    handover
        .conflicts(transferred)
        .forEach((object, message) -> {
          Position at = accepted.definitionOf(object.kind(), object.name()).orElse(Position.NONE);
          conflicts.add(
              describe(
                  new Problem(Problem.Severity.ERROR, at.file(), at.line(), at.column(), message)));
        });
    if (!sync.attempt().isForced()) {
      conflicts.addAll(handover.undecided(others.unreadable(handover), transferred));
    }
    if (!conflicts.isEmpty()) {
      notApplied(
          sync, RolloutOutcome.BLOCKED, conflicts, "another apply set owns one of its objects");
      return;
    }
    Function<List<Problem>, UnaryOperator<AdmissionFunction>> bookkeeping =
        warnings -> {
          List<String> lines = warnings.stream().map(ManifestSynchronizer::describe).toList();
          return admission ->
              (state, request) ->
                  sync.applied(state, request, admission.evaluate(state, request), digest, lines);
        };
    Futures.await(
        ApplyOperation.ofSource(
                change,
                images,
                source.spec(),
                accepted,
                transferred,
                sync.attempt().isRequested(),
                false)
            .apply(
                IssuerCheck.check(cluster.store().state(), accepted, git.httpProxy()), bookkeeping)
            // This thread is interrupted when the term ends, which must not lose the record.
            .thenRunAsync(() -> audit(change, sync.commit())));
  }

  private void audit(ChangeRequest change, GitCommit commit) {
    if (change.notes().hasChanges()) {
      auditLog.append(
          AuditRecord.of(change.actor(), "", "sync " + commit.id())
              .withDetails(change.notes().text()));
    }
  }

  private Handover handover(GitSource source, ReadResult.Accepted accepted) {
    return new Handover(cluster.store().state(), source, Set.copyOf(accepted.state().names()));
  }

  /**
   * Returns a digest of everything that was read, which is keyed because it can include secrets.
   */
  private String digest(ReadResult.Accepted accepted) {
    StringBuilder text = new StringBuilder("git sync");
    accepted
        .sources()
        .forEach(file -> text.append('\0').append(file.name()).append('\0').append(file.text()));
    new TreeMap<>(accepted.inputs().files())
        .forEach((path, content) ->
            text.append('\0').append(path).append('\0').append(cluster.digest(content)));
    new TreeMap<>(accepted.inputs().variables())
        .forEach((name, value) -> text.append('\0').append(name).append('\0').append(value));
    return cluster.digest(Bytes.utf8(text.toString()));
  }

  private void notApplied(
      SyncAdmission sync, RolloutOutcome outcome, List<String> problems, String cause)
      throws InterruptedException {
    try {
      Futures.await(
          cluster.submit(
              GitSource.EVENT_SOURCE,
              (state, request) -> sync.notApplied(state, request, outcome, problems, cause)));
    } catch (RejectedException _) {
      // The attempt is outdated, and whatever replaced it is recorded instead.
    }
  }

  /** Returns the errors of a rejection, followed by its warnings. */
  private static List<String> problems(OperationException failure) {
    if (failure.unconfirmed().isPresent()) {
      // Each problem is stored as one line of limited length, and the first is the summary.
      String remedy = "fix the commit, or to confirm, " + failure.unconfirmed().get().advice();
      List<String> reasons = failure.dockerMessage().lines().toList();
      String summary = reasons.getFirst() + "; " + remedy;
      return Stream.concat(
              summary.length() <= GitSync.MAX_LINE_LENGTH
                  ? Stream.of(summary)
                  : Stream.of(reasons.getFirst(), remedy),
              reasons.stream().skip(1))
          .toList();
    } else if (failure.problems().isEmpty()) {
      return List.of(SourceManifests.relativize(String.valueOf(failure.getMessage())));
    }
    return failure.problems().stream()
        .sorted(Comparator.comparing(ManifestProblem::severity))
        .map(it ->
            describe(
                new Problem(
                    Problem.Severity.valueOf(it.severity().toUpperCase(Locale.ROOT)),
                    it.file(),
                    it.line(),
                    it.column(),
                    it.message())))
        .toList();
  }

  private static String describe(Problem problem) {
    return (problem.severity() == Problem.Severity.WARNING ? "warning: " : "")
        + SourceManifests.relativize(problem.toString());
  }

  @Override
  public void checkDrift(GitSource source) throws GitException, InterruptedException {
    String commit = source.latest().orElseThrow().commit().id();
    Parsed parsed = load(source, commit);
    if (!parsed.commit().id().equals(commit)) {
      return;
    }
    List<GitSource.Difference> drift = drift(source, parsed);
    if (!drift.equals(source.drift())) {
      Futures.await(
          cluster.submit(
              GitSource.EVENT_SOURCE,
              (state, request) -> StatusAdmission.drift(state, request, source, drift)));
    }
  }

  private List<GitSource.Difference> drift(GitSource source, Parsed parsed) {
    ClusterState state = cluster.store().state();
    ChangeRequest change = ChangeRequest.of(cluster, source, parsed.commit().id());
    try {
      ReadResult.Accepted accepted = ApplyOperation.prepare(change, parsed.manifests());
      return new DriftReport(state, source)
          .of(
              ApplyOperation.ofSource(
                      change, images, source.spec(), accepted, Set.of(), false, true)
                  .compare(state, accepted));
    } catch (OperationException | RejectedException e) {
      String problem =
          "the commit can no longer be applied: " + problems(OperationException.of(e)).getFirst();
      return List.of(
          new GitSource.Difference(Kind.GITSOURCE, source.meta().name(), "", problem, ""));
    }
  }
}
