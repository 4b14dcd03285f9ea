package dev.skep.admission.service;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.api.Id;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Moves the services that use secrets or configs to the current versions. */
public final class PayloadRollout {
  private final ClusterState state;
  private final TransactionBuilder tx;
  private final Map<Id, Payload> payloads = new HashMap<>();

  private PayloadRollout(ClusterState state, TransactionBuilder tx, List<Payload> payloads) {
    this.state = state;
    this.tx = tx;
    payloads.forEach(payload -> this.payloads.put(payload.id(), payload));
  }

  /** Warns if a rollback returns a service to a version of a secret that is no longer current. */
  public static void warnAboutEarlierSecrets(ClusterState state, TransactionBuilder tx) {
    for (ServiceRevision next : tx.written(ServiceRevision.class).toList()) {
      next.spec().secrets().stream()
          .filter(file -> file.fillsVolume().isEmpty())
          .filter(file ->
              tx.find(state, Kind.SECRET, file.name()).orElse(null) instanceof Payload secret
                  && !secret.versions().getLast().digest().equals(file.digest()))
          .map(file ->
              "service %s gets an earlier version of secret %s; to give it the current one, run 'skep secret update' again"
                  .formatted(next.spec().name(), file.name()))
          .distinct()
          .forEach(message ->
              tx.warn(new AdmissionWarning(ChangeRisk.OUTDATED_CONTENT, message, false)));
    }
  }

  /**
   * Rolls out the content that an apply has changed to the services outside its stacks. The content
   * of a stack's own secret only produces warnings, because a stack never changes another one.
   */
  public static void afterApply(ClusterState state, TransactionBuilder tx) {
    Map<Boolean, List<Payload>> standalone =
        tx.written(Payload.class)
            .filter(after ->
                state
                    .payload(after.kind(), after.id())
                    .filter(before -> !digestOf(before).equals(digestOf(after)))
                    .isPresent())
            .collect(Collectors.partitioningBy(it -> Stack.nameIn(it.meta().labels()).isEmpty()));
    apply(state, tx, standalone.getOrDefault(false, List.of()), _ -> false);
    apply(state, tx, standalone.getOrDefault(true, List.of()), _ -> true);
  }

  /**
   * Updates each service that refers to an earlier version, unless the transaction already covers
   * it. A warning names each service that keeps its version.
   *
   * @param payloads the secrets and configs as they are after the transaction
   * @param mayUpdate selects the services that the request can change
   */
  static void apply(
      ClusterState state,
      TransactionBuilder tx,
      List<Payload> payloads,
      Predicate<Service> mayUpdate) {
    if (!payloads.isEmpty()) {
      new PayloadRollout(state, tx, payloads).apply(mayUpdate);
    }
  }

  private void apply(Predicate<Service> mayUpdate) {
    Map<String, ObjectChange.Action> covered = new HashMap<>();
    tx.changes().stream()
        .filter(change -> change.kind() == Kind.SERVICE)
        .forEach(change -> covered.put(change.name(), change.action()));
    // A dependency restarts only the dependents in its own stack.
    Map<String, List<ServiceSpec>> stacks = new TreeMap<>();
    for (Service service :
        state.activeServices().sorted(Comparator.comparing(it -> it.meta().name())).toList()) {
      ServiceSpec spec = state.spec(service.id()).orElseThrow();
      if (covered.containsKey(spec.name())) {
        if (covered.get(spec.name()) == ObjectChange.Action.KEPT) {
          warnIfOutdated(spec, "it is no longer in the files", "");
        }
        continue;
      }
      String stack = Stack.nameIn(spec.labels());
      if (!mayUpdate.test(service)) {
        warnIfOutdated(spec, "it is outside the stacks of this request", stack);
      } else if (wouldRepeatWork(service, spec)) {
        warnIfOutdated(spec, "an update would run it again", stack);
      } else {
        stacks
            .computeIfAbsent(stack, _ -> new ArrayList<>())
            .add(findOutdated(spec).isPresent() ? spec.mapFiles(this::current) : spec);
      }
    }
    stacks
        .values()
        .forEach(specs -> ForcedUpdates.withCounters(state, specs).forEach(this::update));
  }

  /**
   * Work that another service awaits, such as a migration, runs before each of that service's
   * rollouts. Other one-time work may not be safe to repeat.
   */
  private boolean wouldRepeatWork(Service service, ServiceSpec spec) {
    boolean oneTime = spec.isJob() ? !spec.isTriggeredJob() : runsOnce(service, spec);
    return oneTime && state.dependents(spec.name()).findAny().isEmpty();
  }

  /**
   * Returns whether a service has completed. A service that never restarts also counts while it
   * runs again, unless one of its tasks ran until it was stopped, as the tasks of a server do.
   */
  private boolean runsOnce(Service service, ServiceSpec spec) {
    List<Task> tasks = state.tasksOfService(service.id()).toList();
    boolean idle = tasks.stream().noneMatch(Task::shouldRun);
    return tasks.stream().anyMatch(Task::hasCompleted)
        && switch (spec.restart().condition()) {
          case ANY -> false;
          case ON_FAILURE -> idle;
          case NONE -> idle || tasks.stream().noneMatch(PayloadRollout::ranUntilStopped);
        };
  }

  private static boolean ranUntilStopped(Task task) {
    return task.state() == TaskState.SHUTDOWN && task.status().runningSince() != null;
  }

  private void update(ServiceSpec spec) {
    Service service = state.serviceByName(spec.name()).orElseThrow();
    List<FieldChange> fields = FieldDiff.changed(state, service, spec, null);
    if (!fields.isEmpty()) {
      ServiceWriter.revise(state, tx, service, spec, fields);
      tx.event(service, EventReason.SERVICE_UPDATED, FieldChange.describeAll(fields));
    }
  }

  private FileReference current(FileReference file) {
    return payloadOf(file).map(payload -> file.withDigest(digestOf(payload))).orElse(file);
  }

  private Optional<Payload> payloadOf(FileReference file) {
    return Optional.ofNullable(file.object()).map(payloads::get);
  }

  private Optional<Payload> findOutdated(ServiceSpec spec) {
    return spec.files()
        .filter(file -> !file.equals(current(file)))
        .findFirst()
        .flatMap(this::payloadOf);
  }

  /**
   * Warns if a service keeps an earlier version.
   *
   * @param stack the stack whose files define the service, or empty if none does
   */
  private void warnIfOutdated(ServiceSpec spec, String reason, String stack) {
    findOutdated(spec)
        .map(payload ->
            "service %s keeps an earlier version of %s %s, because %s; to update it, %s"
                .formatted(
                    spec.name(),
                    payload.kind().displayName(),
                    payload.meta().name(),
                    reason,
                    stack.isEmpty()
                        ? "use 'skep service update' with --%1$s-rm and --%1$s-add"
                            .formatted(payload.kind().displayName())
                        : "apply stack " + stack))
        .ifPresent(
            message -> tx.warn(new AdmissionWarning(ChangeRisk.OUTDATED_CONTENT, message, false)));
  }

  private static String digestOf(Payload payload) {
    return payload.versions().getLast().digest();
  }
}
