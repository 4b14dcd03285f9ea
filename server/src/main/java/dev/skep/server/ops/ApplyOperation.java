package dev.skep.server.ops;

import dev.skep.admission.access.AccessReview;
import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.images.ImagePinning;
import dev.skep.admission.images.ResolveImageMode;
import dev.skep.admission.registry.StagedLogins;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.Problem;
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
import dev.skep.server.cluster.store.RequestLogins;
import dev.skep.server.ops.images.ImageLookup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A single apply operation: parses the manifests, stages new secret and config content, runs
 * admission and commits the result. The server parses the manifests again because it never trusts
 * the client's validation.
 */
record ApplyOperation(
    ChangeRequest change, ImageLookup images, ApplyRequest applyRequest, RequestLogins logins) {
  /** Applies the manifest files of the request's stack or apply set. */
  static CompletionStage<ChangeReport> execute(
      ChangeRequest change, ImageLookup images, ApplyRequest files) {
    return new ApplyOperation(change, images, files, RequestLogins.of(files.logins())).apply();
  }

  private boolean isSet() {
    return !change.set().isEmpty();
  }

  private CompletionStage<ChangeReport> apply() {
    if (applyRequest.files().isEmpty()) {
      throw Rejection.invalid("'files' must contain at least one manifest");
    }
    return switch (read()) {
      case ReadResult.Rejected rejected ->
          throw OperationException.invalidManifest(rejected.problems());
      case ReadResult.Accepted accepted -> {
        AccessReview.checkDeclared(
            change.cluster().store().state(), change.principal().access(), accepted.state());
        checkPolicies(accepted);
        yield resolveImages(accepted.state()).thenCompose(pinning -> submit(accepted, pinning));
      }
    };
  }

  /**
   * Validates the policies in the manifests. This is done on the server because only the server
   * includes the JSON Schema library.
   */
  private static void checkPolicies(ReadResult.Accepted accepted) {
    List<Problem> problems = PolicyProblems.of(accepted.state().policies());
    if (!problems.isEmpty()) {
      throw OperationException.invalidManifest(
          Stream.concat(accepted.problems().stream(), problems.stream()).toList());
    }
  }

  private ReadResult read() {
    Inputs inputs = inputs();
    Set<String> profiles = Set.copyOf(applyRequest.profiles());
    if (isSet()) {
      List<ManifestFile> files =
          applyRequest.files().stream()
              .map(file -> new ManifestFile(file.name(), file.text(), file.path(), file.named()))
              .toList();
      ReadOptions options =
          new ReadOptions(
              applyRequest.stack(), "", FeatureCheck.ENABLED, Dialect.COMPOSE_SPEC, profiles);
      return ApplySetReader.read(files, inputs, inputs, options);
    }
    List<Source> sources =
        applyRequest.files().stream().map(file -> new Source(file.name(), file.text())).toList();
    Dialect mode = applyRequest.strict() ? Dialect.DOCKER_STACK : Dialect.COMPOSE_SPEC;
    ReadOptions options =
        new ReadOptions(
            change.stack(), applyRequest.directory(), FeatureCheck.ENABLED, mode, profiles);
    return ManifestReader.read(sources, inputs, inputs, options);
  }

  /**
   * Returns the environment variables and referenced files that the client sent with the manifests.
   */
  private Inputs inputs() {
    Map<String, Bytes> files = new HashMap<>();
    for (ApplyRequest.ReferencedFile file : applyRequest.referenced()) {
      files.put(file.path(), PayloadStaging.decode(file.path(), file.content()));
    }
    return new Inputs(applyRequest.environment(), files);
  }

  private CompletionStage<ImagePinning> resolveImages(DesiredObjects state) {
    ResolveImageMode mode =
        ResolveImageMode.parse(applyRequest.resolveImage())
            .orElseThrow(() ->
                Rejection.invalid(
                    "invalid resolveImage '"
                        + applyRequest.resolveImage()
                        + "': must be always, changed or never"));
    return images.find(
        ImagePinning.imagesToResolve(change.cluster().store().state(), state.stacks(), mode),
        mode,
        logins.withClusterFallback(change.cluster(), change.principal().access()));
  }

  private CompletionStage<ChangeReport> submit(ReadResult.Accepted accepted, ImagePinning pinning) {
    ChangeRequest located =
        change.withLocator(violation -> accepted.positionOf(violation.service(), violation.path()));
    ApplyOptions options =
        new ApplyOptions(
            isSet() ? Optional.of(change.set()) : Optional.empty(),
            isSet() ? applyRequest.prune() : !applyRequest.noPrune(),
            applyRequest.files().stream().map(ApplyRequest.File::name).toList());
    List<Problem> warnings =
        Stream.concat(accepted.problems().stream(), pinning.warnings().stream()).toList();
    return new PayloadStaging(change.cluster(), change.actor())
        .contents(accepted.state(), applyRequest.dryRun())
        .thenCombine(
            stageLogins(),
            (contents, staged) ->
                located.commitOrPreview(
                    applyRequest.dryRun(),
                    (state, request) ->
                        staged.applyTo(
                            state,
                            ApplySetAdmission.apply(
                                state,
                                request,
                                pinning.applyTo(state, accepted.state()),
                                contents.apply(state),
                                options)),
                    warnings))
        .thenCompose(Function.identity())
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(withPositions(located, accepted, warnings, failure)));
  }

  /**
   * Stages the request's registry credentials, unless this is a dry run, which must not store
   * anything.
   */
  private CompletionStage<StagedLogins> stageLogins() {
    RequestLogins toStage = applyRequest.dryRun() ? RequestLogins.empty() : logins;
    return toStage.stage(change.cluster(), change.actor());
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
    return rejected
        .subject()
        .flatMap(subject -> accepted.definitionOf(subject.kind(), subject.name()))
        .<Throwable>map(position -> OperationException.of(rejected).at(position))
        .orElse(failure);
  }
}
