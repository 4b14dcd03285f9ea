package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.VolumeOperation.Relocation;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Determines which volumes move together, and what a move needs before it can stop their tasks. */
public final class VolumeMoves {
  private VolumeMoves() {}

  /**
   * A request that the target of a move gets the current image of a service.
   *
   * @param id the ID under which the target reports the result
   */
  public record Pull(Id id, Service service) {}

  /** Returns a volume as it is stored when its move from a node begins. */
  public static Volume begin(ClusterState state, Volume volume, Node source, Volume.Move move) {
    return (volume.node() == null
            ? volume.boundTo(source)
            : volume.withProvisional(false).withMoveFailure(null))
        .withMove(move)
        .withNetworks(networksOf(state, volume.name(), source));
  }

  /** Returns the volumes of the move with the given attempt, sorted by name. */
  public static List<Volume> of(ClusterState state, Id attempt) {
    return state
        .volumes()
        .filter(
            volume -> Relocation.of(volume).filter(it -> it.attempt().equals(attempt)).isPresent())
        .sorted(Comparator.comparing(Volume::name))
        .toList();
  }

  /**
   * Returns the other volumes that must move along with a volume, sorted by name. A task needs all
   * of its pinned volumes on one node, and so does each task that shares one of them or is tied to
   * it by a {@code with} rule. Volumes whose data is not on the source are omitted.
   */
  public static List<Volume> companions(ClusterState state, String name, Node source) {
    return usedWith(
        state,
        name,
        volume ->
            source.id().equals(volume.node())
                && !volume.isMissingOrOutdated()
                && !source.description().lacksLocalVolume(volume.name()));
  }

  /**
   * Returns the other volumes that must be on the same node as a volume and are outdated, sorted by
   * name.
   */
  public static List<Volume> outdatedCompanions(ClusterState state, String name) {
    return usedWith(state, name, _ -> true).stream().filter(VolumeBinding::isOutdated).toList();
  }

  /** Returns the other candidates that tasks link to a volume, directly or not, sorted by name. */
  static List<Volume> usedWith(ClusterState state, String name, Predicate<Volume> isCandidate) {
    Map<String, Volume> group = new TreeMap<>();
    Deque<String> unvisited = new ArrayDeque<>(List.of(name));
    while (!unvisited.isEmpty()) {
      String member = unvisited.remove();
      state
          .servicesMounting(member)
          .flatMap(service ->
              Stream.concat(
                  followedWith(state, service, member), tiedByRule(state, service, member)))
          .filter(other -> !other.equals(name))
          .flatMap(other -> state.volumeByName(other).filter(isCandidate).stream())
          .forEach(volume -> {
            if (group.putIfAbsent(volume.name(), volume) == null) {
              unvisited.add(volume.name());
            }
          });
    }
    return List.copyOf(group.values());
  }

  /** Returns why the services that follow the given volumes would lack local data on a node. */
  public static Optional<Reason> findMissingData(
      ClusterState state, List<Volume> group, Node target) {
    return findHostData(
            state, group, (service, spec) -> HostPaths.areOn(state, service, spec, target))
        .or(() -> findMissingVolume(state, group, target));
  }

  /** Returns the reason if a service that follows the given volumes has data in a host path. */
  public static Optional<Reason> findHostData(ClusterState state, List<Volume> group) {
    return findHostData(state, group, (_, _) -> false);
  }

  private static Optional<Reason> findHostData(
      ClusterState state, List<Volume> group, BiPredicate<Id, ServiceSpec> exempt) {
    return group.stream()
        .flatMap(volume ->
            state
                .servicesMounting(volume.name())
                .filter(service -> usesWith(state, service, volume.name()).findAny().isPresent()))
        .flatMap(service ->
            state
                .spec(service.id())
                .filter(spec -> !exempt.test(service.id(), spec))
                .flatMap(spec -> HostPaths.findObstacle(state, service.id(), spec))
                .stream())
        .min(Comparator.comparing(reason -> reason.argument("service")));
  }

  /**
   * Returns the reason if a node lacks a volume that the services only read. Such a volume is not
   * bound, so it does not travel, and the engine would create an empty one.
   */
  public static Optional<Reason> findMissingVolume(
      ClusterState state, List<Volume> group, Node target) {
    return group.stream()
        .flatMap(volume ->
            state
                .servicesMounting(volume.name())
                .flatMap(service -> usesWith(state, service, volume.name())))
        .filter(use -> !use.writable() && use.scope() != VolumeUse.Scope.UNPINNED)
        .filter(use ->
            !use.followsBinding() || state.volumeByName(use.name()).map(Volume::node).isEmpty())
        .map(VolumeUse::name)
        .filter(name -> group.stream().noneMatch(it -> it.name().equals(name)))
        .filter(target.description()::lacksLocalVolume)
        .filter(name -> state.nodes().anyMatch(node -> node.description().hasLocalVolume(name)))
        .min(Comparator.naturalOrder())
        .map(name -> ReasonCode.NODE_LACKS_VOLUME.of(target.meta().name(), name));
  }

  /**
   * Returns all uses of the slot that follows a volume, or none if the service has no such slot.
   */
  private static Stream<VolumeUse> usesWith(ClusterState state, Service service, String name) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    return VolumeUse.slotOf(service.id(), spec, name).stream()
        .mapToObj(slot -> VolumeUse.of(service.id(), spec, spec.mode(), slot))
        .filter(uses -> uses.stream().anyMatch(it -> it.name().equals(name) && it.followsBinding()))
        .flatMap(List::stream);
  }

  /** Returns a task of {@link OneTimeWork} that the move of a volume would interrupt now. */
  public static Optional<Task> findRunningJob(ClusterState state, Volume volume) {
    return Stream.ofNullable(volume.node())
        .flatMap(node -> VolumeUse.usersOn(state, node, volume.name()).stream())
        .filter(task -> task.desired() != TaskState.READY && task.shouldRun())
        .filter(task -> OneTimeWork.isPerformedBy(state, task.service()))
        .min(Comparator.comparing(Task::id));
  }

  /**
   * Returns the volumes whose bindings a service follows in the slots that follow the given one. It
   * includes the slots that have no task, so that they also keep their volumes together.
   */
  private static Stream<String> followedWith(ClusterState state, Service service, String name) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    List<VolumeUse> first = VolumeUse.of(service.id(), spec, spec.mode(), 1);
    boolean linksSlots =
        first.stream().anyMatch(use -> use.scope() == VolumeUse.Scope.SLOT)
            && first.stream()
                .anyMatch(use -> use.followsBinding() && use.scope() != VolumeUse.Scope.SLOT);
    return Stream.concat(
            Stream.of(name), linksSlots ? state.volumes().map(Volume::name) : Stream.empty())
        .flatMap(volume -> VolumeUse.slotOf(service.id(), spec, volume).stream().boxed())
        .distinct()
        .map(slot ->
            VolumeUse.of(service.id(), spec, spec.mode(), slot).stream()
                .filter(VolumeUse::followsBinding)
                .map(VolumeUse::name)
                .toList())
        .filter(names -> names.contains(name))
        .flatMap(List::stream);
  }

  /**
   * Returns the volumes of other services that a per-node {@code with} rule keeps on a volume's
   * node. A rule ties services only if both or neither have a standby, so that it never adds a copy
   * or prevents an automatic failover.
   */
  private static Stream<String> tiedByRule(ClusterState state, Service service, String name) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    @Nullable Id node = state.volumeByName(name).map(Volume::node).orElse(null);
    return node == null
        ? Stream.empty()
        : Stream.concat(
                spec.task().placement().affinity().stream()
                    .flatMap(it -> state.serviceByName(it.service()).stream())
                    .filter(target -> isTied(state, service, target, node)),
                state
                    .servicesWithAffinityTo(spec.name())
                    .filter(follower -> isTied(state, follower, service, node)))
            .filter(
                _ -> volumesBySlot(state, service, node).stream().anyMatch(it -> it.contains(name)))
            .flatMap(other -> volumesBySlot(state, other, node).stream())
            .flatMap(List::stream);
  }

  /** If the target has several replicas on the node, each of them can leave alone. */
  private static boolean isTied(ClusterState state, Service follower, Service target, Id node) {
    ServiceSpec from = state.spec(follower.id()).orElseThrow();
    ServiceSpec to = state.spec(target.id()).orElseThrow();
    return !target.isRemoving()
        && from.task().placement().affinity().contains(new TaskSpec.Affinity(to.name(), "", 0))
        && Objects.equals(Stack.nameIn(from.labels()), Stack.nameIn(to.labels()))
        && (from.standby() == null) == (to.standby() == null)
        && volumesBySlot(state, target, node).size() == 1;
  }

  /** Returns the names of the volumes that each slot of a service follows to a node. */
  private static List<List<String>> volumesBySlot(ClusterState state, Service service, Id node) {
    return state
        .volumes()
        .filter(it -> node.equals(it.node()))
        .map(it -> followedWith(state, service, it.name()).toList())
        .filter(names -> !names.isEmpty())
        .distinct()
        .toList();
  }

  /** Returns the images that a node must get, because it is the target of moves. */
  public static List<Pull> pulls(ClusterState state, Id node) {
    return state
        .volumes()
        .filter(volume -> volume.isRelocatingTo(node))
        .flatMap(volume -> pulls(state, volume))
        .distinct()
        .sorted(Comparator.comparing(Pull::id))
        .toList();
  }

  /** Returns the images that the move of one volume needs on its target. */
  public static Stream<Pull> pulls(ClusterState state, Volume volume) {
    return Relocation.of(volume).map(Relocation::move).stream()
        .flatMap(move ->
            state
                .servicesMounting(volume.name())
                .map(service ->
                    new Pull(Id.derive(move.attempt(), "pull " + service.revision()), service)));
  }

  /** Returns whether a task is running the image that a pull for its service requests. */
  public static boolean runsCurrentImage(ClusterState state, Task task) {
    String image = state.spec(task.service()).orElseThrow().task().container().image();
    return task.state() == TaskState.RUNNING
        && state
            .serviceRevision(task.revision())
            .filter(revision -> revision.spec().task().container().image().equals(image))
            .isPresent();
  }

  /** Returns the images that a node must get for moves and for its standby copies. */
  public static List<Pull> allPulls(ClusterState state, Id node) {
    return Stream.concat(pulls(state, node).stream(), Standbys.pulls(state, node).stream())
        .toList();
  }

  /** Returns the nodes whose {@link #allPulls} a change can affect. */
  public static Stream<Id> pullsAffectedBy(Change change, ClusterState state) {
    Stream<Volume> volumes =
        switch (change) {
          case Change.Updated(Volume before, Volume after) when !Standbys.isRoundResult(change) ->
              Stream.of(before, after);
          case Change.Created(Volume volume) -> Stream.of(volume);
          case Change.Deleted(Volume volume) -> Stream.of(volume);
          case Change.Created(Service _) -> state.volumes();
          case Change.Updated(Service before, Service after)
              when !before.revision().equals(after.revision())
                  || before.isRemoving() != after.isRemoving() ->
              state.volumes();
          default -> Stream.empty();
        };
    return volumes
        .flatMap(volume ->
            Stream.concat(
                Relocation.of(volume).map(Relocation::target).stream(), Standbys.nodesOf(volume)))
        .distinct();
  }

  /** Returns the names of the networks of the tasks that mount a volume on a node, sorted. */
  public static List<String> networksOf(ClusterState state, String name, Node node) {
    return VolumeUse.usersOn(state, node.id(), name).stream()
        .flatMap(task -> state.spec(task.service()).stream())
        .flatMap(spec -> spec.addressedNetworks().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Returns whether a change makes a node join or leave the {@link Volume#networks} of a volume.
   */
  public static boolean affectsNetworks(Change change) {
    return change instanceof Change.Updated(Volume before, Volume after)
        ? !before.joiningNode().equals(after.joiningNode())
            || !before.networks().equals(after.networks())
        : change.resource() instanceof Volume volume && volume.joiningNode().isPresent();
  }
}
