package dev.skep.server.ops.stacks;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Consent;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.images.HeldImages;
import dev.skep.admission.images.ImagePinning;
import dev.skep.admission.images.ResolveImageMode;
import dev.skep.admission.images.ResolvedImage;
import dev.skep.admission.service.RolloutAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.service.ServiceEdit;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.api.Id;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.manifests.flags.InvalidFlagException;
import dev.skep.manifests.flags.ServiceChange;
import dev.skep.manifests.support.ServiceWarnings;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.RequestLogins;
import dev.skep.server.cluster.store.SubmitResult;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.ImpactReview;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.images.ImageLookup;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes services, which are identified by ID, ID prefix or name. */
public final class ServiceOperations {
  private static final Logger LOG = LoggerFactory.getLogger(ServiceOperations.class);

  /** The flag that forces {@code service update}, whose {@code --force} only replaces tasks. */
  private static final String ACCEPT_RISK = "--accept-risk";

  private final Authorizer authorizer;
  private final ImageLookup images;
  private final RollbackImageCheck imageCheck;

  public ServiceOperations(
      Authorizer authorizer, ImageLookup images, RollbackImageCheck imageCheck) {
    this.authorizer = authorizer;
    this.images = images;
    this.imageCheck = imageCheck;
  }

  /** Creates a service from command-line flags, and pins its image to a digest. */
  public CompletionStage<ChangeReport> create(ServiceView.CreateRequest body) {
    ServiceSpec desired =
        buildSpec(() -> ServiceChange.create(body.image(), body.args(), body.flags()));
    return withImage(
        authorizer.changeStacks(),
        RequestLogins.of(body.logins()),
        ServiceChange.imageToResolve(body.image(), body.flags()),
        pinning -> {
          ServiceSpec pinned = pinning.applyTo(desired, Optional.empty());
          return (state, request) -> ServiceAdmission.create(state, request, pinned);
        });
  }

  /**
   * Updates a service. The flags are applied to the service spec that is current at commit time.
   *
   * @param consent the harmful consequences to accept. The flag that replaces the tasks accepts
   *     none.
   */
  public CompletionStage<ChangeReport> update(
      String ref, ServiceView.UpdateRequest body, Consent consent, boolean ignoreBudget) {
    ChangeRequest change =
        authorizer
            .changeStacks()
            .withConsent(consent)
            .withAdvice(needed -> "use " + needed.flags(ACCEPT_RISK))
            .withIgnoreBudget(ignoreBudget);
    return withImage(
        change,
        RequestLogins.of(body.logins()),
        ServiceChange.imageToResolve("", body.flags()),
        pinning -> {
          ServiceEdit edit =
              current ->
                  pinning.applyTo(
                      buildSpec(() -> ServiceChange.update(current, body.flags())),
                      Optional.of(current));
          return change.forManaged(
              Kind.SERVICE,
              ref,
              ImpactReview.withDriftCheck(
                  (state, request) -> ServiceAdmission.update(state, request, ref, edit)));
        });
  }

  /** Resolves the image, if there is one, and then runs the admission operation. */
  private CompletionStage<ChangeReport> withImage(
      ChangeRequest change,
      RequestLogins logins,
      Optional<String> image,
      Function<ImagePinning, AdmissionFunction> admissionFactory) {
    return image
        .map(name ->
            images.find(
                change.principal().name(),
                Set.of(name),
                ResolveImageMode.ALWAYS,
                logins.withClusterFallback(change.cluster(), change.principal().access())))
        .orElseGet(() -> CompletableFuture.completedStage(ImagePinning.none()))
        .thenCompose(pinning ->
            withLogins(change, logins, admissionFactory.apply(pinning))
                .thenCompose(admission ->
                    change.commit(
                        admission,
                        result ->
                            Stream.concat(pinning.warnings().stream(), specWarnings(result))
                                .toList())));
  }

  /** Returns warnings about probable misconfigurations in a created or updated service. */
  private static Stream<Problem> specWarnings(SubmitResult result) {
    ClusterState state = result.committed().state();
    return result.admitted().changes().stream()
        .filter(change -> change.kind() == Kind.SERVICE)
        .flatMap(change -> state.serviceByName(change.name()).stream())
        .flatMap(service -> state.spec(service.id()).stream())
        .flatMap(spec ->
            Stream.concat(
                spec.task().placement().constraints().stream()
                    .flatMap(text -> ServiceWarnings.findConstraintWarning(text).stream()),
                spec.task().restart().findWarning().stream()))
        .map(warning -> new Problem(Problem.Severity.WARNING, "", 0, 0, warning));
  }

  /** Builds a service spec from command-line flags. */
  @FunctionalInterface
  private interface SpecBuilder {
    ServiceSpec spec() throws InvalidFlagException;
  }

  private static ServiceSpec buildSpec(SpecBuilder builder) {
    try {
      return builder.spec();
    } catch (InvalidFlagException e) {
      throw e.isUnsupported() ? Rejection.unsupported(e.problem()) : Rejection.invalid(e.problem());
    }
  }

  /**
   * Sets the number of replicas of a replicated service.
   *
   * @param consent the harmful consequences to accept
   */
  public CompletionStage<ServiceView.ScaleResponse> scale(
      String ref, long replicas, Consent consent) {
    ChangeRequest change = authorizer.changeStacks().withConsent(consent);
    return change
        .submitConfirmed(
            change.forManaged(
                Kind.SERVICE,
                ref,
                ImpactReview.withDriftCheck(
                    ImpactReview.withRuleCheck((state, request) ->
                        ServiceAdmission.scale(state, request, ref, replicas)))))
        .thenApply(result -> {
          Service service = ObjectLookup.service(result.committed().state(), ref);
          return new ServiceView.ScaleResponse(
              service.id().toString(),
              service.meta().name(),
              replicas,
              result.committed().revision().value(),
              change.warningsOf(result.admitted()));
        });
  }

  /**
   * Restores a service's previous spec.
   *
   * @param consent the harmful consequences to accept
   */
  public CompletionStage<ChangeReport> rollback(String ref, Consent consent, boolean ignoreBudget) {
    ChangeRequest change =
        authorizer
            .changeStacks()
            .withConsent(consent)
            .withAdvice(needed -> rollbackAdvice(ref, needed))
            .withIgnoreBudget(ignoreBudget);
    return imageCheck
        .addTo(
            change,
            ImpactReview.withDriftCheck(
                (state, request) -> ServiceAdmission.rollback(state, request, ref)))
        .thenCompose(rollback -> change.commit(change.forManaged(Kind.SERVICE, ref, rollback)));
  }

  private static String rollbackAdvice(String ref, Consent needed) {
    return "run 'skep service rollback %s %s'".formatted(needed.flags(), ref);
  }

  /** Promotes a service's canary, so that its update continues. */
  public CompletionStage<ChangeReport> promote(String ref) {
    ChangeRequest change = authorizer.changeStacks();
    return change.commit(
        change.forManaged(
            Kind.SERVICE, ref, (state, request) -> RolloutAdmission.promote(state, request, ref)));
  }

  /** Returns the responses that this node's proxy has counted for the updates in progress. */
  public UpdateCountsView localUpdateCounts() {
    Optional<ProxyTraffic> traffic = authorizer.node(Permission.NODE_READ).traffic();
    return new UpdateCountsView(traffic.map(ProxyTraffic::updates).orElse(List.of()));
  }

  /** Removes a service. Its tasks stop afterward. */
  public CompletionStage<ChangeReport> remove(String ref) {
    return authorizer
        .changeStacks()
        .commit(
            ImpactReview.withDriftCheck(
                (state, request) -> ServiceAdmission.remove(state, request, ref)));
  }

  /**
   * Removes a service and retains a copy of its stack, because Docker's tools remove a stack one
   * service at a time.
   */
  public CompletionStage<?> removeAndRetainStack(String ref) {
    return authorizer
        .changeStacks()
        .submit((state, request) -> StackAdmission.removeService(state, request, ref));
  }

  /**
   * Registry credentials for an image, encoded as in the {@code X-Registry-Auth} header. Like the
   * Docker Engine, skep ignores malformed credentials, because some clients rely on that.
   */
  public record ImageAuth(String image, String credentials) {
    @Override
    public String toString() {
      return "ImageAuth[" + image + "]";
    }
  }

  /**
   * Looks up an image for a client that pins the digest itself. It uses the same credentials and
   * limits as the lookup of an apply, and so reveals nothing that a dry run does not.
   */
  public CompletionStage<ResolvedImage> resolveImage(ImageAuth auth) {
    ChangeRequest change = authorizer.changeStacks();
    String image;
    try {
      image = ImageName.parse(auth.image());
    } catch (IllegalArgumentException e) {
      throw Rejection.invalid(String.valueOf(e.getMessage()));
    }
    return images
        .find(
            change.principal().name(),
            Set.of(image),
            ResolveImageMode.ALWAYS,
            loginsOf(change, auth)
                .withClusterFallback(change.cluster(), change.principal().access()))
        .thenApply(pinning -> pinning.resolved().getOrDefault(image, ResolvedImage.unknown("")));
  }

  /** The ID of a new service, and the warnings about it. */
  public record Created(Id id, List<String> warnings) {}

  /**
   * Creates a service from a complete spec, without resolving its image.
   *
   * @param spec computes the spec from the state at commit time; must be pure
   */
  public CompletionStage<Created> createFromSpec(
      ImageAuth auth, Function<ClusterState, ServiceSpec> spec) {
    ChangeRequest change =
        authorizer
            .changeStacks()
            .withAdvice(needed ->
                "deploy the service with 'skep stack deploy %s'".formatted(needed.flags()));
    return submit(
            change,
            auth,
            ImpactReview.withEligibilityCheck((state, request) ->
                HeldImages.keep(
                    state, spec.apply(state), it -> ServiceAdmission.create(state, request, it))))
        .thenApply(result ->
            new Created(ChangeRequest.createdId(result, Kind.SERVICE), messages(change, result)));
  }

  /**
   * Returns the policy violations of a committed change, and held or overridden image updates.
   * Other advice is omitted, so that the responses to ordinary requests equal Swarm's.
   */
  private static List<String> messages(ChangeRequest change, SubmitResult result) {
    return Stream.of(
            change.violations(result.admitted()).map(Problem::message),
            result.admitted().warnings().stream()
                .filter(warning ->
                    warning.reason() == ChangeRisk.IMAGE_UPDATE_FORCED
                        || warning.reason() == ChangeRisk.IMAGE_UPDATE_HELD)
                .map(AdmissionWarning::message))
        .flatMap(Function.identity())
        .toList();
  }

  /**
   * Replaces a service's spec, provided that the service still has the given version. A change that
   * needs consent is rejected, because the Docker API cannot give it.
   *
   * @param edit computes the spec from the state at commit time; empty to restore the previous spec
   * @param fromFile whether the client has built the spec from a file instead of editing it
   * @return the warnings for the client
   */
  public CompletionStage<List<String>> replace(
      String ref,
      long version,
      ImageAuth auth,
      Optional<Function<ClusterState, ServiceEdit>> edit,
      boolean fromFile) {
    ChangeRequest change =
        authorizer
            .changeStacks()
            .withAdvice(
                needed -> edit.isPresent() ? updateAdvice(needed) : rollbackAdvice(ref, needed));
    CompletionStage<AdmissionFunction> admission =
        edit.isPresent()
            ? CompletableFuture.completedStage(
                (state, request) -> replace(state, request, ref, edit.get().apply(state), fromFile))
            : imageCheck.addTo(
                change, (state, request) -> ServiceAdmission.rollback(state, request, ref));
    return admission
        .thenCompose(replacement ->
            submit(
                change,
                auth,
                ImpactReview.withEligibilityCheck((state, request) -> {
                  Service service = ObjectLookup.service(state, ref);
                  change.requireManaged(service);
                  OperationException.requireVersion(service, version);
                  return replacement.evaluate(state, request);
                })))
        .thenApply(result -> messages(change, result));
  }

  private static AdmittedRequest replace(
      ClusterState state, Request request, String ref, ServiceEdit edit, boolean fromFile) {
    Function<ServiceSpec, AdmittedRequest> admission =
        spec -> ServiceAdmission.updateOrTouch(state, request, ref, _ -> spec);
    ServiceSpec desired =
        edit.applyTo(state.spec(ObjectLookup.service(state, ref).id()).orElseThrow());
    return fromFile ? HeldImages.keep(state, desired, admission) : admission.apply(desired);
  }

  private static String updateAdvice(Consent needed) {
    return "repeat it with 'skep service update %s', or for a stack with 'skep stack deploy %s'"
        .formatted(needed.flags(ACCEPT_RISK), needed.flags());
  }

  private static CompletionStage<SubmitResult> submit(
      ChangeRequest change, ImageAuth auth, AdmissionFunction admission) {
    return withLogins(change, loginsOf(change, auth), admission)
        .thenCompose(change::submitConfirmed);
  }

  private static RequestLogins loginsOf(ChangeRequest change, ImageAuth auth) {
    RequestLogins logins = RequestLogins.empty();
    try {
      logins.add(ImageName.of(auth.image()).registry(), auth.credentials());
    } catch (RejectedException e) {
      LOG.warn("ignoring invalid registry credentials from {}: {}", change.actor(), e.getMessage());
    }
    return logins;
  }

  /**
   * Stages registry credentials, and returns an admission function that stores them in the service.
   */
  private static CompletionStage<AdmissionFunction> withLogins(
      ChangeRequest change, RequestLogins logins, AdmissionFunction admission) {
    return logins
        .stage(change.cluster(), change.actor(), change.principal().access())
        .thenApply(staged ->
            (state, request) ->
                staged.applyToSingleService(state, admission.evaluate(state, request)));
  }
}
