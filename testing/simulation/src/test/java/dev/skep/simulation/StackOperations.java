package dev.skep.simulation;

import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Request;
import dev.skep.admission.payload.PayloadAdmission;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.Network;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Generates the operations that simulated operators perform on stacks. */
final class StackOperations {
  private final SimWorld world;
  private final SpecGenerator generator;

  /**
   * The most recently removed stack, which may be applied again while its removal is still in
   * progress.
   */
  private @Nullable String removed;

  StackOperations(SimWorld world, SpecGenerator generator) {
    this.world = world;
    this.generator = generator;
  }

  List<WeightedOperation> weightedOperations() {
    return List.of(
        new WeightedOperation(28, () -> Optional.of(apply())),
        new WeightedOperation(10, () -> generator.recent().last(stackToRepeat()).map(this::apply)),
        new WeightedOperation(6, () -> generator.recent().previous(anyStack()).map(this::apply)),
        new WeightedOperation(4, this::remove),
        new WeightedOperation(5, this::rollBack));
  }

  /** Returns whether the most recently removed stack still has services. */
  boolean isRemovalInProgress() {
    @Nullable String stack = removed;
    return stack != null
        && world
            .consensus()
            .state()
            .services()
            .anyMatch(service -> service.meta().name().startsWith(stack + "_"));
  }

  /**
   * Randomly returns an operation that immediately reapplies or restores the most recently removed
   * stack.
   */
  Optional<Operation> reapplyRemoved() {
    Optional<String> lastRemoved = Optional.ofNullable(removed);
    removed = null;
    return lastRemoved
        .filter(stack -> world.random().withProbability(0.5))
        .map(this::apply)
        .or(() ->
            lastRemoved.filter(_ -> world.random().withProbability(0.5)).flatMap(this::rollBack));
  }

  Operation apply() {
    return apply(anyStack());
  }

  private String anyStack() {
    return world.random().pick(generator.stacks());
  }

  /**
   * Picks a stack to reapply, preferring one with a service that was rolled back. This models a
   * user who reruns a pipeline.
   */
  private String stackToRepeat() {
    List<String> rolledBack =
        generator.stacks().stream().filter(stack -> hasRolledBackService(stack + "_")).toList();
    return rolledBack.isEmpty() ? anyStack() : world.random().pick(rolledBack);
  }

  private boolean hasRolledBackService(String prefix) {
    return world
        .consensus()
        .state()
        .services()
        .anyMatch(service ->
            service.meta().name().startsWith(prefix) && ServiceOperations.wasRolledBack(service));
  }

  private Operation apply(String name) {
    return apply(generator.stack(name));
  }

  /** Returns an operation that applies services together with the networks that they use. */
  Operation apply(String name, String manifest, List<ServiceSpec> services) {
    Network.Spec overlay = new Network.Spec("overlay", false, false, false, Map.of(), List.of());
    List<DesiredNetwork> networks =
        services.stream()
            .flatMap(spec -> spec.task().networks().stream())
            .map(attachment ->
                new DesiredNetwork(
                    attachment.network(), Map.of(Stack.NAMESPACE_LABEL, name), false, overlay))
            .distinct()
            .toList();
    return apply(new DesiredStack(name, manifest, services, networks, List.of(), List.of()));
  }

  /** Returns an operation that applies a new or previously applied stack definition. */
  Operation apply(DesiredStack stack) {
    generator.recent().recordApply(stack);
    return Stream.concat(stack.secrets().stream(), stack.configs().stream())
        .findFirst()
        .map(payload -> stage(stack, payload))
        .orElseGet(() -> apply(stack, StagedPayloads.none()));
  }

  /**
   * Returns an operation that stages the secret or config data first, which keeps the apply
   * transaction small.
   */
  private Operation stage(DesiredStack stack, DesiredPayload payload) {
    String content = payload.content().toString();
    return Operation.of(
            "stage " + payload.name(),
            (state, request) -> PayloadAdmission.stageBlob(request, Samples.encrypted(content)),
            expected -> {})
        .followedBy(transaction -> {
          PayloadVersion version =
              new PayloadVersion(
                  "digest of " + content,
                  PayloadAdmission.blobId(transaction),
                  payload.content().length());
          Map<String, PayloadVersion> staged = Map.of(payload.name(), version);
          boolean secret = stack.configs().isEmpty();
          return Optional.of(
              apply(
                  stack,
                  secret
                      ? new StagedPayloads(staged, Map.of())
                      : new StagedPayloads(Map.of(), staged)));
        });
  }

  private Operation apply(DesiredStack stack, StagedPayloads staged) {
    return Operation.of(
        "apply " + stack.name(),
        (state, request) ->
            ApplySetAdmission.apply(
                state, request, DesiredObjects.of(stack), staged, ApplyOptions.defaults()),
        expected -> expect(expected, stack.name(), stack.services(), stack.manifest()));
  }

  static void expect(
      Map<String, String> expected, String stack, List<ServiceSpec> services, String manifest) {
    expected.keySet().removeIf(key -> key.startsWith(OperationInvariant.service(stack + "_")));
    for (ServiceSpec spec : services) {
      expected.put(OperationInvariant.service(spec.name()), OperationInvariant.of(spec));
    }
    expected.put(OperationInvariant.stack(stack), manifest);
  }

  private Optional<Operation> remove() {
    return Optional.of(remove(anyStack()));
  }

  Operation remove(String stack) {
    Operation operation =
        Operation.of(
            "remove stack " + stack,
            (state, request) -> StackAdmission.remove(state, request, stack),
            expected -> {
              expected.remove(OperationInvariant.stack(stack));
              expected
                  .keySet()
                  .removeIf(key -> key.startsWith(OperationInvariant.service(stack + "_")));
            });
    return operation.then(() -> removed = stack);
  }

  /**
   * Returns an operation that rolls a random stack back to a revision that converged, or restores
   * it.
   */
  private Optional<Operation> rollBack() {
    return world.random().withProbability(0.5) ? rollBack(anyStack()) : rollBackToPrevious();
  }

  /** Returns an operation that selects the previous revision of a stack, whatever its outcome. */
  private Optional<Operation> rollBackToPrevious() {
    String name = anyStack();
    return world
        .consensus()
        .state()
        .stackByName(name)
        .flatMap(Stack::current)
        .map(latest -> latest.number() - 1)
        .map(to ->
            Operation.stateDependent(
                "roll back stack " + name + " to " + to,
                (state, request) -> admitRollback(state, request, name, OptionalLong.of(to)),
                (state, expected) -> {
                  Stack stack = ObjectLookup.stack(state, name);
                  Stack.Revision target = stack.revision(to).orElseThrow();
                  expect(expected, name, services(state, target), stack.manifestOf(target));
                }));
  }

  Optional<Operation> rollBack(String name) {
    return Optional.of(
        Operation.stateDependent(
            "roll back stack " + name,
            (state, request) -> admitRollback(state, request, name, OptionalLong.empty()),
            (state, expected) -> {
              if (!state.activeStackNames().contains(name)
                  && ObjectLookup.findByName(state, Kind.REMOVED_STACK, name).orElse(null)
                      instanceof RemovedStack copy) {
                expect(expected, name, copy.services(), copy.manifest());
                return;
              }
              Stack stack = ObjectLookup.stack(state, name);
              Stack.Revision before =
                  stack.revisions().reversed().stream()
                      .skip(1)
                      .filter(revision -> restoresOnlyWorkingSpecs(stack, revision))
                      .findFirst()
                      .orElseThrow(() ->
                          new InvariantViolation(
                              "a rollback restores a revision that converged", name));
              expect(expected, name, services(state, before), stack.manifestOf(before));
            }));
  }

  /** A rollback also retries the paused updates of the services that it restores. */
  private AdmittedRequest admitRollback(
      ClusterState state, Request request, String name, OptionalLong to) {
    world.invariants().rollingUpdates().expectRetry(request.transaction());
    return StackAdmission.rollback(state, request, name, to);
  }

  private static boolean restoresOnlyWorkingSpecs(Stack stack, Stack.Revision target) {
    return target.hasConverged()
        && target.services().entrySet().stream()
            .filter(it -> !stack.revisions().getLast().services().containsValue(it.getValue()))
            .allMatch(it ->
                stack.revisions().stream()
                    .anyMatch(other -> other.hasConvergedWith(it.getKey(), it.getValue())));
  }

  private static List<ServiceSpec> services(ClusterState state, Stack.Revision revision) {
    return revision.services().values().stream()
        .map(id -> state.serviceRevision(id).orElseThrow().spec())
        .toList();
  }
}
