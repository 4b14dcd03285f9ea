package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Stack;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the cluster state with an independent model of what the operators requested. Each
 * operation must take effect exactly once, when it commits, and only another operation may change
 * its result.
 */
final class OperationInvariant implements Invariant {
  private static final String NAME = "operations take effect exactly once";

  private final Map<Id, Consumer<Map<String, String>>> pendingEffects = new HashMap<>();
  private final Set<Id> submitted = new HashSet<>();
  private final Map<String, String> expected = new TreeMap<>();

  /**
   * Cached descriptions by revision ID. Revisions are immutable, so each is formatted only once.
   */
  private final Map<Id, String> descriptions = new HashMap<>();

  /** The revisions of each service that changed its replica count without starting a rollout. */
  private final Map<Id, Set<Long>> scaledRevisions = new HashMap<>();

  /** Registers the expected effect of a transaction that is about to be committed. */
  void expect(Id transaction, Consumer<Map<String, String>> effect) {
    pendingEffects.put(transaction, effect);
    submitted.add(transaction);
  }

  /** Returns whether a transaction belongs to an operation, even if it has been committed. */
  boolean isOperation(Id transaction) {
    return submitted.contains(transaction);
  }

  /** Records that a transaction was rejected and will not be retried. */
  void rejected(Id transaction, ClusterState state) {
    if (state.outcomeOf(transaction).orElse(null) instanceof TransactionOutcome.Accepted) {
      throw new InvariantViolation(NAME, transaction + " was rejected, but it is in the state");
    }
    pendingEffects.remove(transaction);
  }

  /** Checks that a transaction that was acknowledged to the operator was committed. */
  void acknowledged(Id transaction, ClusterState state) {
    if (!(state.outcomeOf(transaction).orElse(null) instanceof TransactionOutcome.Accepted)) {
      throw new InvariantViolation(
          NAME, transaction + " was acknowledged, but it is not in the state");
    }
    if (pendingEffects.containsKey(transaction)) {
      throw new InvariantViolation(
          NAME, transaction + " was acknowledged, but its commit was never observed");
    }
  }

  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    descriptions.clear();
    expected.clear();
    expected.putAll(of(restored));
  }

  @Override
  public void check(Commit commit) {
    @Nullable Consumer<Map<String, String>> effect =
        pendingEffects.remove(commit.committed().transaction());
    if (effect != null) {
      effect.accept(expected);
      RepeatedWorkCheck.check(commit, expected);
    }
    boolean relevant = effect != null;
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Service old, Service updated)
          && !old.revision().equals(updated.revision())
          && !RouteInvariant.isProxy(updated)) {
        ServiceSpec spec = checkSpecChange(old, updated, commit);
        if (effect == null) {
          expected.put(service(updated.meta().name()), of(spec));
        }
      }
      // StackExpiryInvariant checks when a controller may remove a stack.
      if (change instanceof Change.Updated(Stack before, Stack after)
          && before.expiry() != null
          && after.isRemoving()
          && !isFromOperator(commit)) {
        expected.remove(stack(after.meta().name()));
        expected.keySet().removeIf(key -> key.startsWith(service(after.meta().name() + "_")));
      }
      relevant |= isRelevant(change);
    }
    if (relevant && !of(commit.after()).equals(expected)) {
      throw new InvariantViolation(
          NAME, "expected " + expected + ", but the state has " + of(commit.after()));
    }
  }

  /**
   * Checks a spec change and returns the new spec. A rollback must restore the spec from before the
   * update and must not revert anything else.
   */
  private ServiceSpec checkSpecChange(Service old, Service updated, Commit commit) {
    ServiceSpec before = commit.before().spec(old.id()).orElseThrow();
    ServiceSpec spec = commit.after().spec(updated.id()).orElseThrow();
    @Nullable UpdateStatus update = updated.update();
    boolean isRollback =
        update != null
            && update.state() == UpdateStatus.State.ROLLBACK_STARTED
            && (old.update() == null || !old.update().startedAt().equals(update.startedAt()));
    // A rollback that is automatic or replaces tasks keeps the current budget.
    boolean keepsBudget =
        (!isFromOperator(commit) || !spec.hasSameTaskConfig(before)) && before.disruption() != null;
    if (isRollback
        && rollbackTargets(old, before, commit)
            .map(it -> keepsBudget ? it.withDisruption(before.disruption()) : it)
            .map(it -> it.withSharesVolumes(spec.sharesVolumes()))
            .noneMatch(spec::equals)) {
      throw new InvariantViolation(
          NAME, updated.meta().name() + " rolled back to an unexpected spec: " + update);
    }
    boolean automatic = !isFromOperator(commit);
    if (automatic
        && (!isRollback || before.update().onFailure() != UpdatePolicy.FailureAction.ROLLBACK)) {
      throw new InvariantViolation(
          NAME, updated.meta().name() + " changed without an operation: " + update);
    }
    if (old.rollout() == updated.rollout() && !before.mode().equals(spec.mode())) {
      scaledRevisions.computeIfAbsent(updated.id(), id -> new HashSet<>()).add(updated.number());
    }
    return spec;
  }

  /**
   * Returns whether the commit came from an operator. The only other way for a spec to change is
   * the rollback of a failed update.
   */
  private static boolean isFromOperator(Commit commit) {
    return commit.planned().isEmpty();
  }

  /**
   * Returns the valid rollback targets:
   *
   * <ul>
   *   <li>the spec from before the update, with any replica count requested since then
   *   <li>the spec from before a change that did not replace tasks, adjusted so that the rollback
   *       does not replace them either
   * </ul>
   *
   * <p>Both are accepted, because the target was chosen before the commit and an update may have
   * finished in the meantime.
   */
  private Stream<ServiceSpec> rollbackTargets(Service service, ServiceSpec current, Commit commit) {
    return Optional.ofNullable(service.previousRevision())
        .flatMap(commit.before()::serviceRevision)
        .stream()
        .flatMap(previous ->
            Stream.concat(
                Stream.of(withRequestedReplicas(service, current, previous)),
                Stream.of(withForceUpdateOf(previous.spec(), current))
                    .filter(spec -> spec.hasSameTaskConfig(current))));
  }

  private static ServiceSpec withForceUpdateOf(ServiceSpec spec, ServiceSpec source) {
    return spec.withTask(spec.task().withForceUpdate(source.task().forceUpdate()));
  }

  private ServiceSpec withRequestedReplicas(
      Service service, ServiceSpec current, ServiceRevision previous) {
    // The change history is bounded, and a rollback cannot keep a change that was dropped from it.
    Set<Long> scaled = scaledRevisions.getOrDefault(service.id(), Set.of());
    return service.changes().stream()
                .anyMatch(change ->
                    change.revision() > previous.number() && scaled.contains(change.revision()))
            && !previous.spec().hasSameTaskConfig(current)
            && previous.spec().task().isolation().lease() == null
        ? previous.spec().withMode(current.mode())
        : previous.spec();
  }

  private static boolean isRelevant(Change change) {
    return switch (change) {
      case Change.Updated(Node before, Node after) ->
          before.meta().version() != after.meta().version();
      default -> {
        Resource resource = change.resource();
        yield resource instanceof Service || resource instanceof Node || resource instanceof Stack;
      }
    };
  }

  /**
   * Extracts the operator-controlled values from a state, in the same form as the expected values.
   */
  private Map<String, String> of(ClusterState state) {
    Map<String, String> found = new TreeMap<>();
    state
        .services()
        .filter(service ->
            !service.isRemoving() && !service.isOneOff() && !RouteInvariant.isProxy(service))
        .forEach(
            service -> found.put(service(service.meta().name()), of(state, service.revision())));
    state
        .nodes()
        .forEach(node -> {
          found.put(availability(node.id()), node.availability().name());
          found.put(role(node.id()), node.role().name());
          node.meta().labels().forEach((key, value) -> found.put(label(node.id(), key), value));
          // BudgetInvariant checks the effect of an override.
          found.remove(label(node.id(), BudgetOverride.LABEL));
        });
    state
        .resources(Kind.STACK)
        .map(Stack.class::cast)
        .filter(stack -> !stack.isRemoving())
        .forEach(stack -> found.put(stack(stack.meta().name()), stack.manifest()));
    return found;
  }

  private String of(ClusterState state, Id revision) {
    return descriptions.computeIfAbsent(
        revision, id -> of(state.serviceRevision(id).orElseThrow().spec()));
  }

  static String of(ServiceSpec spec) {
    return spec.task().container().image()
        + " "
        + spec.mode()
        + " "
        + spec.endpoint().ports()
        + " "
        + spec.task().placement()
        + " "
        + spec.task().isolation();
  }

  static String service(String name) {
    return "service " + name;
  }

  static String stack(String name) {
    return "stack " + name;
  }

  static String availability(Id node) {
    return "node " + node + " availability";
  }

  static String role(Id node) {
    return "node " + node + " role";
  }

  static String label(Id node, String key) {
    return "node " + node + " label " + key;
  }
}
