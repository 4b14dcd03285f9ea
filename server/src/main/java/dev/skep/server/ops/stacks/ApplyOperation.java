package dev.skep.server.ops.stacks;

import dev.skep.admission.access.AccessReview;
import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.gitsync.DriftWarnings;
import dev.skep.admission.images.BuiltImages;
import dev.skep.admission.images.ImagePinning;
import dev.skep.admission.images.ResolveImageMode;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.registry.StagedLogins;
import dev.skep.admission.stack.EmptiedValues;
import dev.skep.admission.stack.FileListWarnings;
import dev.skep.admission.stack.OpenedPortWarnings;
import dev.skep.admission.stack.ProjectCheck;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPolicy;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.kinds.ManifestFile;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import dev.skep.server.cluster.policy.PolicyProblems;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.RequestLogins;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.git.SourceManifests;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.encryption.SecretDecryptor;
import dev.skep.server.ops.identity.IssuerCheck;
import dev.skep.server.ops.images.ImageLookup;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A single apply operation: parses the manifests, stages new secret and config content, runs
 * admission and commits the result. The server parses the manifests again because it never trusts
 * the client's validation.
 *
 * @param projects the project of each stack, by the stack's name
 * @param comparesFiles whether to warn if a stack was last applied from other files
 * @param followsSwarm whether the files were written for {@code docker stack}, where a port cannot
 *     have an address and an external volume can be missing
 */
public record ApplyOperation(
    ChangeRequest change,
    ImageLookup images,
    RequestLogins logins,
    ApplyOptions options,
    ResolveImageMode mode,
    BuiltImages builds,
    Map<String, ProjectCheck.Project> projects,
    boolean comparesFiles,
    boolean followsSwarm,
    boolean dryRun) {
  /** Applies the manifest files of the request's stack or apply set. */
  static CompletionStage<ChangeReport> execute(
      ChangeRequest change, ImageLookup images, HttpProxySettings httpProxy, ApplyRequest files) {
    RequestLogins logins = RequestLogins.of(files.logins());
    if (files.files().isEmpty()) {
      throw Rejection.invalid("'files' must contain at least one manifest");
    }
    ReadResult.Accepted accepted = prepare(change, read(change, files));
    RouteSecretCheck.check(change, accepted, Set.of());
    boolean isSet = !change.set().isEmpty();
    ApplyOptions options =
        new ApplyOptions(
            isSet ? Optional.of(change.set()) : Optional.empty(),
            isSet ? files.prune() : !files.noPrune(),
            Stream.concat(
                    files.files().stream().map(ApplyRequest.File::name), files.envFiles().stream())
                .filter(name -> !name.isEmpty())
                .distinct()
                .toList());
    if (files.ttlSeconds() != 0) {
      options = options.withTtl(Duration.ofSeconds(files.ttlSeconds()));
    }
    ApplySources sources =
        isSet
            ? ApplySources.ofSet(change.cluster().store().state(), change.set(), files, accepted)
            : ApplySources.ofStack(files, accepted);
    BuiltImages builds = new BuiltImages(accepted.builders().keySet(), files.builtImages());
    return new ApplyOperation(
            change,
            images,
            logins,
            options.withProvenance(sources.provenance()),
            mode(files.resolveImage()),
            builds,
            sources.projects(),
            !files.strict() && !files.stackDeploy(),
            files.strict() || files.stackDeploy(),
            files.dryRun())
        .apply(
            IssuerCheck.check(change.cluster().store().state(), accepted, httpProxy),
            _ -> UnaryOperator.identity());
  }

  /**
   * Creates an operation with the settings of a Git source.
   *
   * @param transferred the objects that move to or from another source
   * @param retry whether to retry the rollouts that have stopped
   */
  public static ApplyOperation ofSource(
      ChangeRequest change,
      ImageLookup images,
      GitSourceSpec spec,
      ReadResult.Accepted manifests,
      Set<ObjectName> transferred,
      boolean retry,
      boolean dryRun) {
    List<String> files =
        Stream.concat(
                Stream.of(spec.path().isEmpty() ? "." : spec.path()),
                manifests.inputs().dotEnvFiles().stream().map(SourceManifests::relativize))
            .toList();
    ApplySources sources = ApplySources.ofSync(change.cluster().store().state(), spec, manifests);
    ApplyOptions options =
        new ApplyOptions(Optional.of(spec.set()), spec.prune(), files, transferred, retry)
            .withProvenance(sources.provenance());
    return new ApplyOperation(
        change,
        images,
        RequestLogins.empty(),
        options,
        mode(spec.resolveImage()),
        BuiltImages.NONE,
        sources.projects(),
        false,
        false,
        dryRun);
  }

  /** Checks parsed manifests and the requester's rights, and then decrypts their secrets. */
  public static ReadResult.Accepted prepare(ChangeRequest change, ReadResult manifests) {
    if (!(manifests instanceof ReadResult.Accepted accepted)) {
      throw OperationException.invalidManifest(manifests.problems());
    }
    ClusterState state = change.cluster().store().state();
    AccessReview.checkDeclared(state, change.principal().access(), accepted.state());
    checkPolicies(accepted);
    try {
      return new SecretDecryptor(state, change.cluster()::decryptString).decrypt(accepted);
    } catch (RejectedException e) {
      throw located(accepted, e);
    }
  }

  /**
   * Applies {@linkplain #prepare prepared} manifests.
   *
   * @param bookkeeping given the warnings, adds the daemon's own records to the transaction
   */
  public CompletionStage<ChangeReport> apply(
      ReadResult.Accepted accepted,
      Function<List<Problem>, UnaryOperator<AdmissionFunction>> bookkeeping) {
    ClusterState state = change.cluster().store().state();
    RouteSecretCheck.checkDeployedRoutes(change, accepted.state());
    DashboardSecretCheck.check(change, accepted.state());
    return images
        .find(
            change.principal().name(),
            ImagePinning.imagesToResolve(
                state, builds.applyTo(state, accepted.state()).stacks(), mode),
            mode,
            logins.withClusterFallback(change.cluster(), change.principal().access()))
        .thenCompose(pinning -> submit(accepted, pinning, bookkeeping));
  }

  /** Returns the changes that prepared manifests would make, without resolving image tags. */
  public List<ObjectChange> compare(ClusterState state, ReadResult.Accepted accepted) {
    StagedPayloads contents =
        new PayloadStaging(change)
            .contents(accepted.state(), true)
            .toCompletableFuture()
            .join()
            .apply(state);
    DesiredObjects desired =
        new ImagePinning(ResolveImageMode.NEVER, Map.of()).applyTo(state, accepted.state());
    Request request = new Request(new Id(0, 0), state.time(), change.actor());
    return ApplySetAdmission.apply(state, request, desired, contents, options).changes();
  }

  /**
   * Validates the policies in the manifests. This is done on the server because only the server
   * includes the JSON Schema library.
   */
  private static void checkPolicies(ReadResult.Accepted accepted) {
    List<Problem> problems = PolicyProblems.of(accepted.state().all(DesiredPolicy.class));
    if (!problems.isEmpty()) {
      throw OperationException.invalidManifest(
          Stream.concat(accepted.problems().stream(), problems.stream()).toList());
    }
  }

  private static ReadResult read(ChangeRequest change, ApplyRequest applyRequest) {
    Inputs inputs = inputs(applyRequest);
    Set<String> profiles = Set.copyOf(applyRequest.profiles());
    if (!change.set().isEmpty()) {
      List<ManifestFile> files =
          applyRequest.files().stream()
              .map(file -> new ManifestFile(file.name(), file.text(), file.path(), file.named()))
              .toList();
      ReadOptions options =
          new ReadOptions(
                  applyRequest.stack(), "", FeatureCheck.ENABLED, Dialect.COMPOSE_SPEC, profiles)
              .withRelativeMounts(applyRequest.relativeMounts());
      return ApplySetReader.read(files, inputs, inputs, options);
    }
    List<Source> sources =
        applyRequest.files().stream().map(file -> new Source(file.name(), file.text())).toList();
    Dialect mode = Dialect.of(applyRequest.strict(), applyRequest.stackDeploy());
    ReadOptions options =
        new ReadOptions(
                change.stack(), applyRequest.directory(), FeatureCheck.ENABLED, mode, profiles)
            .withRelativeMounts(applyRequest.relativeMounts());
    return ManifestReader.read(sources, inputs, inputs, options);
  }

  /**
   * Returns the environment variables and referenced files that the client sent with the manifests.
   */
  private static Inputs inputs(ApplyRequest applyRequest) {
    Map<String, Bytes> files = new HashMap<>();
    for (ApplyRequest.ReferencedFile file : applyRequest.referenced()) {
      files.put(file.path(), PayloadStaging.decode(file.path(), file.content()));
    }
    return new Inputs(applyRequest.environment(), files);
  }

  private static ResolveImageMode mode(String value) {
    return ResolveImageMode.parse(value)
        .orElseThrow(() ->
            Rejection.invalid(
                "invalid resolveImage '" + value + "': must be always, changed or never"));
  }

  private CompletionStage<ChangeReport> submit(
      ReadResult.Accepted accepted,
      ImagePinning pinning,
      Function<List<Problem>, UnaryOperator<AdmissionFunction>> bookkeeping) {
    List<Problem> warnings =
        Stream.concat(accepted.problems().stream(), pinning.warnings().stream()).toList();
    ChangeRequest located =
        change
            .withLocator(violation -> accepted.positionOf(violation.service(), violation.path()))
            .withBookkeeping(bookkeeping.apply(warnings));
    return new PayloadStaging(change)
        .contents(accepted.state(), dryRun)
        .thenCombine(
            stageLogins(),
            (contents, staged) ->
                located.commitOrPreview(
                    dryRun,
                    (state, request) ->
                        staged.applyTo(
                            state,
                            admit(
                                state,
                                request,
                                pinning.applyTo(state, builds.applyTo(state, accepted.state())),
                                contents.apply(state),
                                accepted::isDisabled)),
                    warnings))
        .thenCompose(Function.identity())
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(withPositions(located, accepted, warnings, failure)));
  }

  private AdmittedRequest admit(
      ClusterState state,
      Request request,
      DesiredObjects desired,
      StagedPayloads contents,
      Predicate<String> isDisabled) {
    AdmittedRequest applied =
        ProjectCheck.review(
            state,
            ApplySetAdmission.apply(state, request, desired, contents, options),
            desired.stacks(),
            projects);
    EmptiedValues.check(state, desired.stacks(), applied.changes());
    // A dry run is how a pipeline previews a commit.
    boolean manual =
        !dryRun && state.gitSources().noneMatch(source -> source.isActor(change.actor()));
    AdmittedRequest admitted =
        MissingVolumeWarnings.addTo(
            state, desired, manual ? DriftWarnings.addTo(state, applied) : applied, !followsSwarm);
    if (followsSwarm) {
      return OpenedPortWarnings.addTo(
          state, admitted, "write the address in the file, and do not use --strict");
    }
    return comparesFiles
        ? FileListWarnings.addTo(state, admitted, options.set().isPresent(), isDisabled)
        : admitted;
  }

  /**
   * Stages the request's registry credentials, unless this is a dry run, which must not store
   * anything.
   */
  private CompletionStage<StagedLogins> stageLogins() {
    RequestLogins toStage = dryRun ? RequestLogins.empty() : logins;
    return toStage.stage(change.cluster(), change.actor(), change.principal().access());
  }

  /**
   * Adds file positions to a rejection. A policy rejection is converted into manifest errors, so
   * that it is reported like any other manifest error.
   */
  private static Throwable withPositions(
      ChangeRequest located,
      ReadResult.Accepted accepted,
      List<Problem> warnings,
      Throwable failure) {
    if (!(Futures.unwrap(failure) instanceof RejectedException rejected)) {
      return failure;
    }
    if (rejected.rejection() instanceof Rejection.Forbidden forbidden) {
      return OperationException.invalidManifest(
          Stream.concat(warnings.stream(), forbidden.violations().stream().map(located::toProblem))
              .toList());
    }
    return located(accepted, rejected);
  }

  private static RuntimeException located(
      ReadResult.Accepted accepted, RejectedException rejected) {
    return rejected
        .subject()
        .flatMap(subject -> accepted.definitionOf(subject.kind(), subject.name()))
        .<RuntimeException>map(position -> OperationException.of(rejected).at(position))
        .orElse(rejected);
  }
}
