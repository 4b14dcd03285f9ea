package dev.skep.server.ops.view;

import static dev.skep.api.value.Strings.pluralize;

import dev.skep.api.Id;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.ApplySet.Member;
import dev.skep.api.model.Blob;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Builds short, human-readable summaries of object changes. */
final class WatchSummaries {
  private WatchSummaries() {}

  public static String created(ClusterState state, Resource created) {
    return switch (created) {
      case Node node -> "joined as " + NodeViews.apiName(node.role());
      case Service service -> spec(state, service.revision());
      case ServiceRevision revision ->
          "revision "
              + revision.number()
              + " of service "
              + ObjectViews.name(state, Kind.SERVICE, revision.service());
      case Task task -> "desired " + task.desired().wireName() + onNode(state, task.node());
      case Stack stack -> stack.revisions().isEmpty() ? "" : "applied";
      case RemovedStack copy -> "copy of " + pluralize(copy.services().size(), "service");
      case ApplySet set -> "owns " + pluralize(set.members().size(), "object");
      case Blob _ -> "encrypted content of a secret or config";
      default -> "";
    };
  }

  public static String updated(ClusterState state, Resource before, Resource after) {
    List<String> parts = new ArrayList<>();
    switch (after) {
      case Task task when before instanceof Task previous ->
          describeTask(state, previous, task, parts);
      case Node node when before instanceof Node previous -> describeNode(previous, node, parts);
      case Service service when before instanceof Service previous ->
          describeService(state, previous, service, parts);
      case Stack stack when before instanceof Stack previous ->
          parts.add(describeStack(previous, stack));
      case ApplySet set when before instanceof ApplySet previous ->
          describeSet(previous, set, parts);
      case Cluster cluster when before instanceof Cluster previous -> {
        addIf(parts, !cluster.spec().equals(previous.spec()), "settings changed");
        addIf(parts, !cluster.trust().equals(previous.trust()), "join tokens or CA changed");
        addIf(parts, !cluster.logins().equals(previous.logins()), "registry credentials changed");
        addIf(
            parts,
            !Objects.equals(cluster.lastAllocation(), previous.lastAllocation()),
            "recorded a network allocation");
      }
      case Network network when before instanceof Network previous ->
          addIf(parts, previous.status() == null && network.status() != null, "subnet allocated");
      default -> {
        // Other kinds have no changes that can be summarized briefly.
      }
    }
    addIf(parts, !before.meta().labels().equals(after.meta().labels()), "labels");
    return String.join(", ", parts);
  }

  /** Returns the reason for a change if the object's status includes one, or an empty string. */
  public static String reason(Resource before, Resource after) {
    if (after instanceof Task task
        && before instanceof Task previous
        && !task.status().equals(previous.status())) {
      return task.status().error().isEmpty() ? task.status().message() : task.status().error();
    }
    if (after instanceof Node node
        && before instanceof Node previous
        && !node.status().equals(previous.status())) {
      return node.status().message();
    }
    return "";
  }

  private static String describeStack(Stack before, Stack after) {
    if (after.isRemoving()) {
      return "is being removed";
    }
    return after
        .current()
        .filter(
            latest -> before.revision(latest.number()).filter(it -> !it.equals(latest)).isPresent())
        .map(latest -> "revision " + latest.number() + " " + latest.status().outcome().phrase())
        .orElse("applied");
  }

  private static void describeTask(
      ClusterState state, Task before, Task after, List<String> parts) {
    if (before.state() != after.state()) {
      parts.add(before.state().wireName() + " → " + after.state().wireName());
    }
    addIf(
        parts,
        !Objects.equals(before.node(), after.node()),
        onNode(state, after.node()).stripLeading());
    addIf(parts, !before.revision().equals(after.revision()), "meets the new constraints");
    if (before.desired() != after.desired()) {
      parts.add("desired " + before.desired().wireName() + " → " + after.desired().wireName());
    }
  }

  private static void describeNode(Node before, Node after, List<String> parts) {
    addTransition(parts, "", before.status().state(), after.status().state());
    addTransition(parts, "availability ", before.availability(), after.availability());
    addTransition(parts, "role ", before.role(), after.role());
    describeManager(before.manager(), after.manager(), parts);
    addIf(parts, !before.description().equals(after.description()), "description");
  }

  private static void describeManager(
      Node.@Nullable Manager before, Node.@Nullable Manager after, List<String> parts) {
    if (before == null || after == null || !before.hasSameAddresses(after)) {
      addIf(parts, before != null || after != null, "manager addresses");
    } else {
      addIf(
          parts,
          !Objects.equals(before.reachable(), after.reachable()),
          "manager " + NodeViews.reachability(before) + " → " + NodeViews.reachability(after));
    }
  }

  private static void addTransition(
      List<String> parts, String prefix, Enum<?> before, Enum<?> after) {
    addIf(
        parts,
        before != after,
        prefix + NodeViews.apiName(before) + " → " + NodeViews.apiName(after));
  }

  private static void describeService(
      ClusterState state, Service before, Service after, List<String> parts) {
    addIf(parts, after.isRemoving() && !before.isRemoving(), "is being removed");
    if (!before.revision().equals(after.revision())) {
      parts.add("revision " + before.number() + " → " + after.number());
      parts.add(spec(state, after.revision()));
    }
    if (after.update() != null && !after.update().equals(before.update())) {
      describeUpdate(before.update(), after.update(), parts);
    }
  }

  private static void describeUpdate(
      @Nullable UpdateStatus before, UpdateStatus after, List<String> parts) {
    if (before == null
        || !before.revision().equals(after.revision())
        || before.state() != after.state()) {
      parts.add(after.message());
    } else if (after.failed().size() > before.failed().size()) {
      parts.add(
          pluralize(after.failed().size(), "task")
              + " failed during the "
              + (after.isRollback() ? "rollback" : "update"));
    } else if (before.slots() != after.slots()) {
      parts.add(
          pluralize(after.slots(), "task") + (after.isRollback() ? " to roll back" : " to update"));
    } else {
      parts.add(after.message());
    }
  }

  private static void describeSet(ApplySet before, ApplySet after, List<String> parts) {
    parts.add("owns " + pluralize(after.members().size(), "object"));
    Map<Id, Boolean> oldMembers = pendingRemovalById(before);
    Map<Id, Boolean> newMembers = pendingRemovalById(after);
    long added = newMembers.keySet().stream().filter(id -> !oldMembers.containsKey(id)).count();
    long removed = oldMembers.keySet().stream().filter(id -> !newMembers.containsKey(id)).count();
    long newlyLeaving =
        newMembers.keySet().stream()
            .filter(id -> newMembers.getOrDefault(id, false) && !oldMembers.getOrDefault(id, false))
            .count();
    addIf(parts, added > 0, added + " added");
    addIf(parts, removed > 0, removed + " removed");
    addIf(parts, newlyLeaving > 0, newlyLeaving + " pending removal");
  }

  /**
   * Returns whether each object in an apply set is pending removal, keyed by object ID. IDs are
   * unique across all kinds.
   */
  private static Map<Id, Boolean> pendingRemovalById(ApplySet set) {
    return set.members().stream()
        .collect(
            Collectors.toMap(
                Member::object, Member::pendingDeletion, (first, second) -> first && second));
  }

  private static String spec(ClusterState state, Id revision) {
    return state
        .serviceRevision(revision)
        .map(ServiceRevision::spec)
        .map(spec ->
            describeScale(spec)
                + " of "
                + ImageName.of(spec.task().container().image()).displayName())
        .orElse("");
  }

  private static String describeScale(ServiceSpec spec) {
    return switch (spec.mode()) {
      case Mode.Replicated single when single.replicas() == 1 -> "1 replica";
      case Mode.Replicated replicated -> replicated.replicas() + " replicas";
      case Mode.Global ignored -> "one replica per node";
      case Mode.ReplicatedJob job -> job.totalCompletions() + " completions";
      case Mode.GlobalJob ignored -> "one completion per node";
    };
  }

  static String onNode(ClusterState state, @Nullable Id node) {
    return node == null ? "" : " on " + ObjectViews.name(state, Kind.NODE, node);
  }

  private static void addIf(List<String> parts, boolean condition, String text) {
    if (condition) {
      parts.add(text);
    }
  }
}
