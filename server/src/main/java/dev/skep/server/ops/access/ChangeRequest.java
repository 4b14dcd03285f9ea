package dev.skep.server.ops.access;

import dev.skep.admission.access.AccessReview;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Consent;
import dev.skep.admission.decision.ObjectChange.Action;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.PolicyViolation;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.policy.PolicyReview;
import dev.skep.admission.service.BudgetChanges;
import dev.skep.admission.service.BudgetOverrides;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Revision;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.controllers.runtime.Speculation;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.store.SubmitResult;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A request that modifies the cluster. The response lists what changed or, for a dry run, what
 * would change.
 *
 * @param principal the requester, whose rights limit every admission function of this request
 * @param notes receives the committed changes for the audit log
 * @param stack the name of the target stack, or empty if the request is not for a stack
 * @param set the name of the target apply set, or empty if the request is not for an apply set
 * @param locator maps a policy violation to its position in the user's files
 * @param consent the harmful consequences that the requester accepts
 * @param advice describes how the requester gives a consent, for the message of a rejection
 * @param ignoreBudget whether the request's rollouts and drains ignore disruption budgets
 * @param bookkeeping adds the daemon's own records to a transaction that has been authorized
 */
public record ChangeRequest(
    ClusterAccess cluster,
    Principal principal,
    AuditNotes notes,
    String stack,
    String set,
    Function<PolicyViolation, Position> locator,
    Consent consent,
    Function<Consent, String> advice,
    boolean ignoreBudget,
    UnaryOperator<AdmissionFunction> bookkeeping) {
  /** Maximum number of policy violations to report, so that the list fits on one screen. */
  private static final int MAX_VIOLATIONS = 20;

  /** Returns a copy of this request for a stack or an apply set. One of the names is empty. */
  public ChangeRequest withTarget(String newStack, String newSet) {
    return new ChangeRequest(
        cluster,
        principal,
        notes,
        newStack,
        newSet,
        locator,
        consent,
        advice,
        ignoreBudget,
        bookkeeping);
  }

  /**
   * Returns a copy of this request that uses the given function to map policy violations to file
   * positions.
   */
  public ChangeRequest withLocator(Function<PolicyViolation, Position> newLocator) {
    return new ChangeRequest(
        cluster,
        principal,
        notes,
        stack,
        set,
        newLocator,
        consent,
        advice,
        ignoreBudget,
        bookkeeping);
  }

  /** Returns a copy of this request that is forced, or is not. */
  public ChangeRequest withForce(boolean force) {
    return withConsent(Consent.of(force));
  }

  /** Returns a copy of this request that accepts other harmful consequences. */
  public ChangeRequest withConsent(Consent given) {
    return new ChangeRequest(
        cluster, principal, notes, stack, set, locator, given, advice, ignoreBudget, bookkeeping);
  }

  /** Returns a copy of this request for a client that does not confirm with the usual flags. */
  public ChangeRequest withAdvice(Function<Consent, String> newAdvice) {
    return new ChangeRequest(
        cluster,
        principal,
        notes,
        stack,
        set,
        locator,
        consent,
        newAdvice,
        ignoreBudget,
        bookkeeping);
  }

  /** Returns a copy of this request that ignores disruption budgets, or does not. */
  public ChangeRequest withIgnoreBudget(boolean ignore) {
    return new ChangeRequest(
        cluster, principal, notes, stack, set, locator, consent, advice, ignore, bookkeeping);
  }

  /** Returns a copy of this request that adds records to its transaction. */
  public ChangeRequest withBookkeeping(UnaryOperator<AdmissionFunction> records) {
    return new ChangeRequest(
        cluster, principal, notes, stack, set, locator, consent, advice, ignoreBudget, records);
  }

  /** Starts a request that has no target and is not forced. */
  static ChangeRequest of(ClusterAccess cluster, Principal principal, AuditNotes notes) {
    return new ChangeRequest(
        cluster,
        principal,
        notes,
        "",
        "",
        _ -> Position.NONE,
        Consent.NONE,
        Consent::advice,
        false,
        UnaryOperator.identity());
  }

  /** Starts a request with the name, rights and apply set of a Git source. */
  public static ChangeRequest of(ClusterAccess cluster, GitSource source, String commit) {
    Principal principal = new Principal(source.actor(commit), source.spec().access(), "");
    return of(cluster, principal, new AuditNotes()).withTarget("", source.spec().set());
  }

  /** Returns the actor to record in events. */
  public String actor() {
    return principal.name();
  }

  /** Rejects the request unless the requester manages the object. */
  public void requireManaged(Resource object) {
    AccessReview.checkObject(principal.access(), object);
  }

  /**
   * Returns a function that first checks that the requester manages an object, so that the request
   * is reported and audited as denied even if it would also fail for another reason.
   */
  public AdmissionFunction forManaged(Kind kind, String ref, AdmissionFunction admission) {
    return (state, request) -> {
      requireManaged(
          kind == Kind.SERVICE
              ? ObjectLookup.service(state, ref)
              : ObjectLookup.named(state, kind, Resource.class, ref));
      return admission.evaluate(state, request);
    };
  }

  /** Returns a function that rejects a transaction that exceeds the requester's rights. */
  private AdmissionFunction authorized(AdmissionFunction admission) {
    return (state, request) -> {
      AdmittedRequest admitted = admission.evaluate(state, request);
      if (ignoreBudget) {
        ClusterState after =
            Speculation.apply(state, admitted.transaction().mutations(), state.time()).state();
        admitted = BudgetOverrides.addTo(state, after, request, admitted);
      }
      AdmittedRequest allowed = AccessReview.of(state, principal.access(), admitted);
      if (!ignoreBudget) {
        new BudgetChanges(state, allowed.transaction()).check();
      }
      return allowed;
    };
  }

  /** Converts a policy violation to a problem that can be shown to the user. */
  public Problem toProblem(PolicyViolation violation) {
    Position position = locator.apply(violation);
    Problem.Severity severity =
        violation.rejected() ? Problem.Severity.ERROR : Problem.Severity.WARNING;
    return new Problem(
        severity, position.file(), position.line(), position.column(), violation.describe());
  }

  /** Runs an admission operation and commits the result, without building a report. */
  public CompletionStage<SubmitResult> submit(AdmissionFunction admission) {
    return cluster
        .submit(actor(), principal.access(), authorized(admission))
        .thenApply(this::noted);
  }

  /** Like {@link #submit}, but rejects a warning that the consent does not cover. */
  public CompletionStage<SubmitResult> submitConfirmed(AdmissionFunction admission) {
    return cluster
        .submit(actor(), principal.access(), confirmed(authorized(admission)))
        .thenApply(this::noted);
  }

  private AdmissionFunction confirmed(AdmissionFunction admission) {
    return (state, request) -> {
      AdmittedRequest admitted = admission.evaluate(state, request);
      consent.require(admitted.warnings(), advice);
      return admitted;
    };
  }

  private SubmitResult noted(SubmitResult result) {
    notes.addChanges(result.admitted().changes());
    return result;
  }

  /** Returns the ID of the object of a kind that a request created. */
  public static Id createdId(SubmitResult result, Kind kind) {
    return result.admitted().changes().stream()
        .filter(change -> change.kind() == kind)
        .findFirst()
        .flatMap(change -> result.committed().state().idByName(kind, change.name()))
        .orElseThrow();
  }

  /** Runs an admission operation and commits the result. */
  public CompletionStage<ChangeReport> commit(AdmissionFunction admission) {
    return commit(admission, _ -> List.of());
  }

  /**
   * Runs an admission operation and commits the result, computing the warnings from the outcome.
   * Without consent, it is rejected if it leaves a running service without an eligible node or has
   * another consequence that requires force.
   */
  public CompletionStage<ChangeReport> commit(
      AdmissionFunction admission, Function<SubmitResult, List<Problem>> warnings) {
    AdmissionFunction checked = ImpactReview.withEligibilityCheck(authorized(admission));
    return cluster
        .submit(actor(), principal.access(), bookkeeping.apply(confirmed(checked)))
        .thenApply(this::noted)
        .thenApply(result ->
            toReport(
                result.committed().revision(),
                null,
                result.admitted(),
                result.committed().state(),
                warnings.apply(result)));
  }

  /**
   * Runs an admission operation and commits the result. For a dry run, only reports what the
   * operation would change in the latest state.
   */
  public CompletionStage<ChangeReport> commitOrPreview(
      boolean dryRun, AdmissionFunction admission, List<Problem> warnings) {
    return dryRun
        ? evaluate(state -> preview(state, admission, warnings))
        : commit(admission, result -> warnings);
  }

  /**
   * Runs a computation on the latest state, and commits nothing. It takes its turn among a
   * deployer's changes, so that parallel requests can neither occupy all processors nor fill the
   * queue of task predictions.
   *
   * @param computation must not wait for another request of the same deployer
   */
  public <T> CompletionStage<T> evaluate(Function<ClusterState, CompletionStage<T>> computation) {
    return cluster.serialize(
        principal.access(), () -> cluster.store().latest().thenCompose(computation));
  }

  private CompletionStage<ChangeReport> preview(
      ClusterState state, AdmissionFunction admission, List<Problem> warnings) {
    // Nothing is committed, so the ID only has to differ from those of committed requests.
    Request request = new Request(new Id(0, 0), state.time(), actor());
    AdmittedRequest admitted =
        PolicyReview.of(
            state,
            ImpactReview.withEligibilityCheck(authorized(admission)).evaluate(state, request),
            cluster.schemaValidator());
    Optional<String> unsupported = FeatureLevel.checkTransaction(state, admitted.transaction());
    if (unsupported.isPresent()) {
      throw Rejection.failedPrecondition(unsupported.get());
    }
    return ImpactReview.previewTasks(state, admitted, request.receivedAt())
        .thenApply(tasks -> toReport(state.revision(), tasks, admitted, state, warnings));
  }

  /**
   * Builds the response.
   *
   * @param tasks the predicted effect on tasks for a dry run, otherwise null
   */
  private ChangeReport toReport(
      Revision revision,
      ChangeReport.@Nullable Tasks tasks,
      AdmittedRequest admitted,
      ClusterState state,
      List<Problem> warnings) {
    // Like Docker's tools, the report lists the objects of a stack instead of the stack itself.
    List<ChangeReport.ObjectChange> changes =
        admitted.changes().stream()
            .filter(change ->
                change.kind() != Kind.STACK
                    && (ManifestKind.declaring(change.kind()).isPresent()
                        || change.action() == Action.KEPT))
            .sorted(
                Comparator.comparing(
                    change -> ManifestKind.declaring(change.kind()).orElse(ManifestKind.STACK)))
            .map(change -> toView(change, find(state, change)))
            .toList();
    return new ChangeReport(
        stack,
        set,
        revision.value(),
        tasks != null,
        changes,
        Stream.concat(warnings.stream().map(ManifestProblem::of), warningsOf(admitted).stream())
            .toList(),
        tasks,
        !ImpactReview.harms(admitted).isEmpty());
  }

  /** Returns the policy violations and the consequences of an admitted request. */
  public List<ManifestProblem> warningsOf(AdmittedRequest admitted) {
    Map<String, String> reasons = new HashMap<>();
    admitted.warnings().forEach(it -> reasons.put(it.message(), it.reason().wireName()));
    // The lines that summarize the other warnings have no reason.
    Stream<ManifestProblem> consequences =
        ImpactReview.warnings(admitted, consent).stream()
            .map(line ->
                new ManifestProblem("warning", "", 0, 0, line, reasons.getOrDefault(line, "")));
    return Stream.concat(violations(admitted).map(ManifestProblem::of), consequences).toList();
  }

  /**
   * Returns the policy violations to report. The list is truncated because a new policy can affect
   * thousands of services.
   */
  public Stream<Problem> violations(AdmittedRequest admitted) {
    List<PolicyViolation> all = admitted.violations();
    int omitted = all.size() - MAX_VIOLATIONS;
    Stream<Problem> reported = all.stream().limit(MAX_VIOLATIONS).map(this::toProblem);
    return omitted <= 0
        ? reported
        : Stream.concat(
            reported,
            Stream.of(
                new Problem(
                    Problem.Severity.WARNING,
                    "",
                    0,
                    0,
                    "policy violations not shown: "
                        + omitted
                        + "; run 'skep describe policy NAME' to list them")));
  }

  private ChangeReport.ObjectChange toView(
      dev.skep.admission.decision.ObjectChange change, Optional<Metadata> object) {
    return new ChangeReport.ObjectChange(
        change.action().displayName(),
        change.kind().displayName(),
        change.name(),
        object.map(meta -> meta.id().toString()).orElse(""),
        object.map(meta -> meta.labels().get(Stack.NAMESPACE_LABEL)).orElse(""),
        change.rolls(),
        change.fields().stream().map(this::toView).toList(),
        change.removals());
  }

  private ChangeReport.FieldChange toView(FieldChange change) {
    // The prefix keeps a client from obtaining the digest that a secret with this value would have.
    FieldChange field = change.redacted(value -> cluster.digest(Bytes.utf8("value " + value)));
    return new ChangeReport.FieldChange(field.path(), field.before(), field.after(), field.setBy());
  }

  /**
   * Finds the metadata of a changed object. Node names are not unique, so the result is empty if
   * several nodes have the name.
   */
  private static Optional<Metadata> find(
      ClusterState state, dev.skep.admission.decision.ObjectChange change) {
    if (change.kind() == Kind.NODE) {
      List<Metadata> matches =
          state
              .nodes()
              .map(Resource::meta)
              .filter(meta -> meta.name().equals(change.name()))
              .limit(2)
              .toList();
      return matches.size() == 1 ? Optional.of(matches.getFirst()) : Optional.empty();
    }
    return state
        .idByName(change.kind(), change.name())
        .flatMap(id -> state.resource(change.kind(), id))
        .map(Resource::meta);
  }
}
