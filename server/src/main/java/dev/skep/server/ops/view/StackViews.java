package dev.skep.server.ops.view;

import dev.skep.admission.diff.FieldDiff;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.QuotaView;
import dev.skep.api.wire.rest.StackView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RolloutProgress;
import dev.skep.controllers.health.RunningRevisions;
import dev.skep.manifests.StoredManifest;
import dev.skep.manifests.yaml.YamlWriter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Builds the API views of stacks. */
public final class StackViews {
  private StackViews() {}

  public static List<StackView> all(ClusterHealth health) {
    return health
        .state()
        .resources(Kind.STACK)
        .map(Stack.class::cast)
        .filter(stack -> !stack.isRemoving())
        .sorted(Comparator.comparing((Stack stack) -> stack.meta().name()))
        .map(stack -> of(health, stack))
        .toList();
  }

  /** Returns the removed stacks that can be restored, sorted by name. */
  public static List<StackView.Removed> removed(ClusterState state) {
    Set<String> active = state.activeStackNames();
    return state
        .resources(Kind.REMOVED_STACK)
        .map(RemovedStack.class::cast)
        .filter(copy -> !copy.services().isEmpty() && !active.contains(copy.meta().name()))
        .map(copy ->
            new StackView.Removed(
                copy.meta().name(),
                copy.services().size(),
                copy.secrets().size(),
                copy.removedBy(),
                copy.meta().createdAt(),
                copy.expiresAt()))
        .sorted(Comparator.comparing(StackView.Removed::name))
        .toList();
  }

  /**
   * Returns a stack with its manifest, in which any value can come from a variable.
   *
   * @param decrypt returns the content of a config version
   */
  public static StackView.Detail detail(
      ClusterHealth health,
      Stack stack,
      Redaction redaction,
      Function<PayloadVersion, Bytes> decrypt) {
    List<QuotaView> usage =
        QuotaViews.ofStack(health.state(), stack.meta().name(), redaction.access());
    if (!redaction.access().manages(stack.meta().name())) {
      String note =
          "# Only administrators and the deployers of this stack can read its manifest.\n";
      return new StackView.Detail(of(health, stack), note, null, List.of(), usage);
    }
    Tree spec =
        StoredManifest.read(
            stack,
            name ->
                appliedVersion(health.state(), stack, name)
                    .map(version ->
                        new String(decrypt.apply(version).toArray(), StandardCharsets.UTF_8)));
    return new StackView.Detail(
        of(health, stack), YamlWriter.write(spec), spec, drift(health.state(), stack), usage);
  }

  private static List<StackView.Drift> drift(ClusterState state, Stack stack) {
    return stack.current().stream()
        .flatMap(revision -> revision.services().entrySet().stream())
        .flatMap(applied -> drift(state, stack, applied.getKey(), applied.getValue()).stream())
        .sorted(Comparator.comparing(StackView.Drift::service))
        .toList();
  }

  private static Optional<StackView.Drift> drift(
      ClusterState state, Stack stack, String name, Id latest) {
    Optional<Service> service = state.serviceByName(name).filter(it -> !it.isRemoving());
    if (service.isEmpty()) {
      return Optional.of(new StackView.Drift(name, List.of()));
    }
    // The revision of an image update includes the manual changes, so it differs from the files.
    Id applied =
        stack.revisions().reversed().stream()
            .flatMap(revision -> Stream.ofNullable(revision.services().get(name)))
            .flatMap(id -> state.serviceRevision(id).stream())
            .filter(revision -> !ServiceRevision.Cause.isImageUpdate(revision.cause()))
            .map(ServiceRevision::id)
            .findFirst()
            .orElse(latest);
    List<String> sinceLatest = FieldDiff.drifted(state, service.get(), latest);
    List<String> fields =
        FieldDiff.drifted(state, service.get(), applied).stream()
            .filter(field -> !field.equals("image") || sinceLatest.contains(field))
            .toList();
    return Optional.of(new StackView.Drift(name, fields)).filter(_ -> !fields.isEmpty());
  }

  /** Returns the version of one of a stack's own configs that the stack's last apply declared. */
  private static Optional<PayloadVersion> appliedVersion(
      ClusterState state, Stack stack, String config) {
    return stack.current().stream()
        .flatMap(revision -> revision.configs().stream())
        .filter(entry -> entry.name().equals(config))
        .findFirst()
        .flatMap(entry ->
            state
                .config(entry.object())
                .filter(stack::owns)
                .flatMap(it -> it.version(entry.digest())));
  }

  /** Returns a stack's revision history, oldest first. */
  public static List<StackView.Revision> revisions(ClusterHealth health, Stack stack) {
    RunningRevisions running = RunningRevisions.of(health, stack);
    return stack.revisions().stream()
        .map(revision -> {
          boolean current = revision.number() == stack.revisions().getLast().number();
          // A client that has waited for the services must not see the controller's delay.
          Stack.RevisionStatus status =
              current ? RolloutProgress.statusOf(health, revision) : revision.status();
          return new StackView.Revision(
              revision.number(),
              current,
              running.whole() == revision.number(),
              running.services().getOrDefault(revision.number(), 0),
              status.outcome().wireName(),
              status.message(),
              revision.appliedAt(),
              revision.appliedBy(),
              revision.files(),
              revision.services().size(),
              revision.summary());
        })
        .toList();
  }

  static StackView of(ClusterHealth health, Stack stack) {
    Stack.Revision last = stack.revisions().isEmpty() ? null : stack.revisions().getLast();
    Instant applied = last == null ? stack.meta().updatedAt() : last.appliedAt();
    return new StackView(
        stack.id().toString(),
        stack.meta().name(),
        health.servicesOf(stack).size(),
        health.of(stack),
        last == null ? 0 : last.number(),
        applied,
        stack.meta().createdAt(),
        stack.expiry() == null ? null : stack.expiry().expiresAt());
  }

  /**
   * Returns a predicate that matches a stack's services, excluding those that are being removed.
   */
  public static Predicate<Service> belongsTo(String stack) {
    return service -> !service.isRemoving() && ObjectViews.stackOf(service).equals(stack);
  }

  /** Returns the tasks of a stack's services. */
  public static Stream<Task> tasks(ClusterState state, String stack) {
    return state
        .services()
        .filter(belongsTo(stack))
        .flatMap(service -> state.tasksOfService(service.id()));
  }
}
