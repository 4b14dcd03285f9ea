package dev.skep.server.ops.stacks;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.network.NetworkAdmission;
import dev.skep.admission.payload.NewPayload;
import dev.skep.admission.payload.PayloadAdmission;
import dev.skep.admission.registry.RegistryAdmission;
import dev.skep.admission.service.PayloadUpdate;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.model.Access;
import dev.skep.api.model.Payload;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.RequestLogins;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.images.ImageLookup;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Changes the resources that services use: networks, secrets, configs and registry logins. */
public final class ResourceOperations {
  private final Authorizer authorizer;
  private final ImageLookup images;

  public ResourceOperations(Authorizer authorizer, ImageLookup images) {
    this.authorizer = authorizer;
    this.images = images;
  }

  /** Creates a cluster network. */
  public CompletionStage<ChangeReport> createNetwork(DesiredNetwork desired) {
    return authorizer
        .changeStacks()
        .commit((state, request) -> NetworkAdmission.create(state, request, desired));
  }

  /**
   * Creates a secret or config. Admission runs before the content is staged, so a rejected request
   * stores nothing.
   */
  public CompletionStage<ChangeReport> createPayload(Kind kind, PayloadView.CreateRequest body) {
    ChangeRequest change = authorizer.changeStacks();
    Bytes content = PayloadStaging.decode(body.name(), body.content());
    Function<PayloadVersion, AdmissionFunction> create =
        version ->
            (state, request) ->
                PayloadAdmission.create(
                    state,
                    request,
                    new NewPayload(
                        kind, body.name(), body.labels(), body.templateDriver(), version));
    PayloadStaging staging = new PayloadStaging(change);
    PayloadVersion unstaged =
        new PayloadVersion(
            staging.digest(kind, body.name(), content), new Id(0, 0), content.length());
    return change
        .commitOrPreview(true, create.apply(unstaged), List.of())
        .thenCompose(_ -> staging.stage(kind, body.name(), content))
        .thenCompose(version -> change.commit(create.apply(version)));
  }

  /**
   * Replaces the content of a secret or config, and updates the services that use it. Admission
   * runs before the content is staged, so a rejected request stores nothing.
   *
   * @param force whether to confirm a change that would otherwise be rejected as harmful
   */
  public CompletionStage<ChangeReport> updatePayload(
      Kind kind, String ref, PayloadView.UpdateRequest body, boolean force, boolean ignoreBudget) {
    ChangeRequest change =
        authorizer.changeStacks().withForce(force).withIgnoreBudget(ignoreBudget);
    return change
        .cluster()
        .store()
        .latest()
        .thenCompose(latest -> {
          Payload found = ObjectLookup.named(latest, kind, Payload.class, ref);
          change.requireManaged(found);
          return updatePayload(change, found, body);
        });
  }

  private static CompletionStage<ChangeReport> updatePayload(
      ChangeRequest change, Payload found, PayloadView.UpdateRequest body) {
    Kind kind = found.kind();
    String name = found.meta().name();
    Access access = change.principal().access();
    Bytes content = PayloadStaging.decode(name, body.content());
    if (kind == Kind.SECRET) {
      DesiredPayload desired = new DesiredPayload(name, Map.of(), false, content);
      RouteSecretCheck.checkDeployedRoutes(change, List.of(desired), access::manages);
      DashboardSecretCheck.check(change, desired);
    }
    Function<PayloadVersion, AdmissionFunction> update =
        version ->
            (state, request) ->
                PayloadUpdate.apply(
                    state,
                    request,
                    access,
                    ObjectLookup.named(state, kind, Payload.class, found.id().toString()),
                    version);
    PayloadStaging staging = new PayloadStaging(change);
    PayloadVersion unstaged =
        new PayloadVersion(staging.digest(kind, name, content), new Id(0, 0), content.length());
    CompletionStage<ChangeReport> preview =
        change.commitOrPreview(true, update.apply(unstaged), List.of());
    return body.dryRun()
        ? preview
        : preview
            .thenCompose(_ -> staging.version(kind, name, content))
            .thenCompose(version -> change.commit(update.apply(version)));
  }

  /**
   * Replaces the labels of a secret or config, provided that it still has the given version.
   *
   * @param name must equal the current name
   * @param content must be empty or equal the current content
   */
  public CompletionStage<?> relabelPayload(
      Kind kind,
      String ref,
      long version,
      String name,
      Optional<Bytes> content,
      Map<String, String> labels) {
    ChangeRequest change = authorizer.changeStacks();
    PayloadStaging staging = new PayloadStaging(change);
    Optional<String> digest = content.map(bytes -> staging.digest(kind, name, bytes));
    return change.submit((state, request) -> {
      Payload payload = ObjectLookup.named(state, kind, Payload.class, ref);
      change.requireManaged(payload);
      OperationException.requireVersion(payload, version);
      if (!name.equals(payload.meta().name())
          || !digest.stream().allMatch(payload.versions().getLast().digest()::equals)) {
        throw Rejection.invalid("only updates to Labels are allowed");
      }
      return PayloadAdmission.relabel(request, payload, labels);
    });
  }

  /** Removes a network, secret or config. Fails if it is in use. */
  public CompletionStage<ChangeReport> remove(Kind kind, String ref) {
    ChangeRequest change = authorizer.changeStacks();
    return change.commit(removal(change, kind, ref));
  }

  /** Removes a network, secret or config, after waiting for the stopping tasks that use it. */
  public CompletionStage<Void> removeWhenReleased(Kind kind, String ref) {
    ChangeRequest change = authorizer.changeStacks();
    return new DeleteOperation(change, kind, ref, removal(change, kind, ref)).remove();
  }

  private static AdmissionFunction removal(ChangeRequest change, Kind kind, String ref) {
    return change.forManaged(
        kind,
        ref,
        (state, request) ->
            switch (kind) {
              case NETWORK -> NetworkAdmission.remove(state, request, ref);
              case SECRET, CONFIG -> PayloadAdmission.remove(state, request, kind, ref);
              default ->
                  throw new IllegalArgumentException("not a network, secret or config: " + kind);
            });
  }

  /**
   * Verifies the credentials for a registry through this manager's engine, and stores them.
   *
   * @param force whether to store them without verification
   */
  public CompletionStage<ChangeReport> logIn(RegistryView.Login login, boolean force) {
    ChangeRequest change = authorizer.change();
    RegistryName registry = registry(login.registry());
    RequestLogins logins = RequestLogins.of(List.of(login));
    return logins
        .find(registry)
        .filter(_ -> !force)
        .map(credentials -> images.findLoginProblem(registry, credentials))
        .orElseGet(() -> CompletableFuture.completedStage(Optional.empty()))
        .thenCompose(problem -> {
          if (problem.isPresent()) {
            throw new RejectedException(
                new Rejection.ForceRequired(
                    "the manager cannot log in to %s: %s".formatted(registry, problem.get())));
          }
          return logins.stage(change.cluster(), change.actor(), change.principal().access());
        })
        .thenCompose(staged ->
            change.commit(
                (state, request) -> RegistryAdmission.login(state, request, registry, staged)));
  }

  /** Deletes the cluster's credentials for a registry. */
  public CompletionStage<ChangeReport> logOut(String registry) {
    return authorizer
        .change()
        .commit((state, request) -> RegistryAdmission.logout(state, request, registry(registry)));
  }

  private static RegistryName registry(String server) {
    try {
      return RegistryName.parse(server);
    } catch (IllegalArgumentException e) {
      throw Rejection.invalid(String.valueOf(e.getMessage()));
    }
  }
}
