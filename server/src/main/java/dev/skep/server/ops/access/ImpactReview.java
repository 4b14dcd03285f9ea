package dev.skep.server.ops.access;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Consent;
import dev.skep.admission.gitsync.DriftWarnings;
import dev.skep.admission.node.PinnedTaskWarnings;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.LocalBuild;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.preview.EligibilityCheck;
import dev.skep.controllers.preview.StrandedAddressCheck;
import dev.skep.controllers.preview.StrandedTaskCheck;
import dev.skep.controllers.preview.TaskPreview;
import dev.skep.server.cluster.store.AdmissionFunction;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Predicts the impact of an admitted request on tasks, and reports or rejects harmful requests. */
public final class ImpactReview {
  /** Maximum number of task changes to list. The rest are only counted. */
  private static final int MAX_TASK_CHANGES = 100;

  /**
   * Time after which a dry run stops predicting task changes, including the time in the queue. A
   * rolling update of a few hundred tasks fits into it.
   */
  private static final Duration PREVIEW_TIMEOUT = Duration.ofSeconds(3);

  /** Steps that may exceed that timeout, so that a busy manager still completes small previews. */
  private static final int MIN_PREVIEW_STEPS = 1_000;

  /** Timeout for those steps, which is well below the request timeout of the CLI. */
  private static final Duration MAX_PREVIEW_TIME = Duration.ofSeconds(20);

  /** Timeout for the prediction of stranded tasks, which is short because it delays admission. */
  private static final Duration RULE_CHECK_TIMEOUT = Duration.ofMillis(500);

  /** Timeout for the first {@link #MIN_PREVIEW_STEPS} steps of that prediction. */
  private static final Duration MAX_RULE_CHECK_TIME = Duration.ofSeconds(5);

  /**
   * Runs one prediction at a time, so that dry runs delay neither the store's callbacks nor the
   * controllers. The thread exists only while it has work.
   */
  private static final Executor PREVIEW_THREAD =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name("task-preview").daemon().factory());

  private ImpactReview() {}

  /**
   * Returns an operation that also warns about each service that it leaves without a node or in
   * violation of a placement rule, or whose nodes might not have its image.
   */
  public static AdmissionFunction withEligibilityCheck(AdmissionFunction admission) {
    return (state, request) -> {
      AdmittedRequest admitted = admission.evaluate(state, request);
      Set<String> tolerated = PinnedTaskWarnings.stoppedWithinBudget(state, admitted.transaction());
      List<EligibilityCheck.Finding> findings =
          EligibilityCheck.of(state, admitted.transaction(), request.receivedAt()).stream()
              .filter(finding -> !tolerated.contains(finding.service()))
              .toList();
      Set<String> stopped =
          findings.stream()
              .filter(EligibilityCheck.Finding::running)
              .map(EligibilityCheck.Finding::service)
              .collect(Collectors.toSet());
      return admitted.withWarnings(
          Stream.of(
                  admitted.warnings().stream(),
                  PinnedTaskWarnings.adviseMoves(state, admitted.transaction(), stopped),
                  findings.stream().map(ImpactReview::toWarning),
                  strandedTasks(state, admitted.transaction(), request.receivedAt(), stopped),
                  strandedAddresses(state, admitted.transaction(), request.receivedAt()),
                  localBuildWarnings(state, admitted))
              .flatMap(warnings -> warnings)
              .toList());
    };
  }

  /** Returns an operation that also warns about the tasks that it leaves in violation of a rule. */
  public static AdmissionFunction withRuleCheck(AdmissionFunction admission) {
    return (state, request) -> {
      AdmittedRequest admitted = admission.evaluate(state, request);
      return admitted.withWarnings(
          Stream.concat(
                  admitted.warnings().stream(),
                  strandedTasks(state, admitted.transaction(), request.receivedAt(), Set.of()))
              .toList());
    };
  }

  /**
   * Warns about each service that a transaction leaves in violation of a placement rule.
   *
   * @param reported the names of the services that already have a warning
   */
  public static Stream<AdmissionWarning> strandedTasks(
      ClusterState state, Transaction transaction, Instant now, Set<String> reported) {
    return strandedTasks(
        state, transaction, now, reported, timeBudget(RULE_CHECK_TIMEOUT, MAX_RULE_CHECK_TIME));
  }

  /** A check that runs out of time has not shown that the change is safe, so it requires force. */
  static Stream<AdmissionWarning> strandedTasks(
      ClusterState state,
      Transaction transaction,
      Instant now,
      Set<String> reported,
      BooleanSupplier hasTime) {
    return StrandedTaskCheck.of(state, transaction, now, hasTime)
        .map(stranded ->
            stranded.entrySet().stream()
                .filter(it -> !reported.contains(it.getKey()))
                .map(it ->
                    new AdmissionWarning(
                        ChangeRisk.NO_ELIGIBLE_NODE,
                        "running service %s would violate a placement rule, which can prevent a restart: %s"
                            .formatted(it.getKey(), it.getValue().message()),
                        true)))
        .orElseGet(() ->
            Stream.of(
                new AdmissionWarning(
                    ChangeRisk.NO_ELIGIBLE_NODE,
                    "the check of the placement rules of running tasks timed out, so the change might leave a service without a node; try again when the manager is less busy, or change fewer services at a time",
                    true)));
  }

  /** Warns about each floating address that a transaction leaves without a node. */
  public static Stream<AdmissionWarning> strandedAddresses(
      ClusterState state, Transaction transaction, Instant now) {
    return StrandedAddressCheck.of(state, transaction, now).stream()
        .map(name ->
            new AdmissionWarning(
                ChangeRisk.NO_ELIGIBLE_NODE,
                "no other node is ready to take floating address %1$s; see 'skep describe floatingaddress %1$s'"
                    .formatted(name),
                true));
  }

  /** Returns an operation that also warns if a Git source will revert its changes. */
  public static AdmissionFunction withDriftCheck(AdmissionFunction admission) {
    return (state, request) -> DriftWarnings.addTo(state, admission.evaluate(state, request));
  }

  public static AdmissionWarning toWarning(EligibilityCheck.Finding finding) {
    return new AdmissionWarning(
        ChangeRisk.NO_ELIGIBLE_NODE,
        "%sservice %s would have no eligible node: %s"
            .formatted(finding.running() ? "running " : "", finding.service(), finding.reason()),
        finding.running());
  }

  /** Warns when a service that can run on several nodes gets a new build that only one node has. */
  private static Stream<AdmissionWarning> localBuildWarnings(
      ClusterState state, AdmittedRequest admitted) {
    return admitted.transaction().mutations().stream()
        .flatMap(mutation ->
            mutation instanceof Mutation.Put(ServiceRevision revision)
                    && hasNewLocalBuild(state, revision)
                ? Stream.of(revision.spec())
                : Stream.empty())
        .filter(spec -> state.nodes().filter(NodeEligibility.of(spec)::canAcceptTask).count() > 1)
        .map(spec ->
            new AdmissionWarning(
                ChangeRisk.IMAGE_UNAVAILABLE,
                ("service %s uses the local image %s, which is not copied to other nodes; they run"
                        + " their own image with that name, if any. Push it to a registry, use 'skep image push', or load it on each node")
                    .formatted(spec.name(), spec.task().container().image()),
                false));
  }

  private static boolean hasNewLocalBuild(ClusterState state, ServiceRevision revision) {
    @Nullable LocalBuild build = revision.spec().task().container().localBuild();
    return build != null
        && state
            .spec(revision.service())
            .filter(current -> build.equals(current.task().container().localBuild()))
            .isEmpty();
  }

  /** Returns the messages of the warnings that require force. */
  public static List<String> harms(AdmittedRequest admitted) {
    return truncate(admitted.warnings().stream().filter(AdmissionWarning::requiresForce));
  }

  /**
   * Returns the messages of all warnings, starting with those that require force.
   *
   * @param consent what the request accepts; if that is not enough, a last message has the flags
   */
  public static List<String> warnings(AdmittedRequest admitted, Consent consent) {
    List<String> messages =
        truncate(
            admitted.warnings().stream()
                .sorted(Comparator.comparing(warning -> !warning.requiresForce())));
    return admitted.warnings().stream().allMatch(consent::covers)
        ? messages
        : Stream.concat(
                messages.stream(),
                Stream.of("this change requires " + Consent.neededFor(admitted.warnings()).flags()))
            .toList();
  }

  /** Returns the warnings that the user has not already confirmed with force, and then others. */
  public static List<String> unconfirmedWarnings(AdmittedRequest admitted, List<String> others) {
    List<String> own = truncate(admitted.warnings().stream().filter(it -> !it.requiresForce()));
    return Stream.concat(own.stream(), others.stream()).toList();
  }

  private static List<String> truncate(Stream<AdmissionWarning> warnings) {
    return AdmissionWarning.truncate(warnings.map(AdmissionWarning::message).toList());
  }

  /** Predicts which tasks a request starts, stops or moves. */
  static CompletionStage<ChangeReport.Tasks> previewTasks(
      ClusterState state, AdmittedRequest admitted, Instant now) {
    if (admitted.changesNothing()) {
      return CompletableFuture.completedStage(new ChangeReport.Tasks(List.of(), 0, true, Map.of()));
    }
    BooleanSupplier hasTime = timeBudget(PREVIEW_TIMEOUT, MAX_PREVIEW_TIME);
    return CompletableFuture.supplyAsync(
        () -> toView(TaskPreview.of(state, admitted.transaction(), now, hasTime)), PREVIEW_THREAD);
  }

  private static BooleanSupplier timeBudget(Duration timeout, Duration forFirstSteps) {
    long start = System.nanoTime();
    AtomicInteger steps = new AtomicInteger();
    return () ->
        System.nanoTime() - start
            < (steps.incrementAndGet() <= MIN_PREVIEW_STEPS ? forFirstSteps : timeout).toNanos();
  }

  private static ChangeReport.Tasks toView(TaskPreview preview) {
    List<ChangeReport.TaskChange> listed =
        preview.changes().stream()
            .limit(MAX_TASK_CHANGES)
            .map(change ->
                new ChangeReport.TaskChange(
                    change.action().name().toLowerCase(Locale.ROOT),
                    change.service(),
                    change.slot(),
                    change.from(),
                    change.to(),
                    change.reason()))
            .toList();
    return new ChangeReport.Tasks(
        listed, preview.changes().size() - listed.size(), preview.complete(), preview.releases());
  }
}
