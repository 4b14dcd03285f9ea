package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Determines which volumes need a standby copy, and what their standbys guarantee. */
public final class Standbys {
  /** The time that a round may take, in addition to two intervals, before its copy is stale. */
  public static final Duration STALE_MARGIN = Duration.ofSeconds(30);

  private Standbys() {}

  /**
   * Volumes on one node that are captured together, because tasks need them together.
   *
   * @param primary the ID of the bound node, which may be down or may have left the cluster
   * @param volumes the volumes, sorted by name. Some of them may be missing or outdated.
   * @param services the services that follow their bindings, sorted by name. This includes those
   *     that do not ask for a standby, and those that are scaled to 0.
   * @param spec the strictest settings of those services: the shortest durations, and an automatic
   *     failover only if all that ask for a standby allow it
   */
  public record Group(Id primary, List<Volume> volumes, List<Service> services, StandbySpec spec) {
    /** Returns the name of the first volume, which identifies the group. */
    public String name() {
      return volumes.getFirst().name();
    }

    /** Returns the names of the volumes, sorted. */
    public List<String> names() {
      return volumes.stream().map(Volume::name).toList();
    }

    /** Returns the round that can be promoted. See {@link Standbys#latest}. */
    public Optional<Standby.Round> latest() {
      return Standbys.latest(volumes);
    }

    /** Returns why the latest attempt did not complete a round. */
    public Optional<Reason> problem() {
      return volumes.stream().flatMap(it -> Stream.ofNullable(of(it).problem())).findFirst();
    }

    /** Returns the time after which the latest round is stale, or empty if there is no round. */
    public Optional<Instant> staleAt() {
      return latest()
          .map(round -> round.capturedAt().plus(spec.every().multipliedBy(2)).plus(STALE_MARGIN));
    }

    /**
     * Returns whether the latest round is clearly older than two intervals. A group without a round
     * is stale once an attempt has failed, so a first copy may take as long as it makes progress.
     */
    public boolean isStale(Instant now) {
      return staleAt()
          .map(now::isAfter)
          .orElseGet(() -> volumes.stream().anyMatch(it -> of(it).failure().isPresent()));
    }
  }

  /** Returns a volume's standby, or {@link Standby#NONE} if it has none. */
  public static Standby of(Volume volume) {
    return Objects.requireNonNullElse(volume.standby(), Standby.NONE);
  }

  /** Returns the volumes for which a service asks for a standby, without their companions. */
  public static Stream<Volume> requested(ClusterState state) {
    return state
        .standbyServices()
        .flatMap(service ->
            volumesOf(state, service.id(), specOf(state, service))
                .filter(volume -> follows(state, service, volume)))
        .distinct();
  }

  /** Returns the stored volumes that a spec mounts in any slot. */
  private static Stream<Volume> volumesOf(ClusterState state, Id service, ServiceSpec spec) {
    List<VolumeUse> uses = VolumeUse.of(service, spec, spec.mode(), 1);
    return uses.stream().anyMatch(use -> use.scope() == VolumeUse.Scope.SLOT)
        ? state.volumes().filter(it -> VolumeUse.isMountedBy(service, spec, it.name()))
        : uses.stream().flatMap(use -> state.volumeByName(use.name()).stream());
  }

  /**
   * Returns the volumes whose group a change of a service or volume can create, alter, or end. They
   * are its own volumes before and after the change, and those that tasks need with them.
   */
  public static Collection<Volume> regroupedBy(Change change, ClusterState state) {
    Stream<Volume> changed =
        switch (change) {
          case Change.Updated(Service before, Service after) ->
              before.revision().equals(after.revision())
                      && before.isRemoving() == after.isRemoving()
                  ? Stream.empty()
                  : Stream.concat(volumesOf(state, before), volumesOf(state, after));
          default ->
              switch (change.resource()) {
                case Service service -> volumesOf(state, service);
                case Volume volume -> Stream.of(volume);
                case null, default -> Stream.empty();
              };
        };
    Map<String, Volume> linked = new TreeMap<>();
    changed.forEach(volume -> {
      if (linked.putIfAbsent(volume.name(), volume) == null) {
        VolumeMoves.usedWith(state, volume.name(), _ -> true)
            .forEach(other -> linked.put(other.name(), other));
      }
    });
    return linked.values();
  }

  /** The commit that changes a service can delete its revision, which leaves its mounts unknown. */
  private static Stream<Volume> volumesOf(ClusterState state, Service service) {
    return service.isRemoving()
        ? Stream.empty()
        : state
            .serviceRevision(service.revision())
            .map(revision -> volumesOf(state, service.id(), revision.spec()))
            .orElseGet(state::volumes);
  }

  /** Returns the groups of bound volumes for which a service asks for a standby, sorted by name. */
  public static List<Group> groups(ClusterState state) {
    List<Group> groups = new ArrayList<>();
    Set<String> grouped = new HashSet<>();
    requested(state)
        .sorted(Comparator.comparing(Volume::name))
        .forEachOrdered(volume -> {
          if (!grouped.contains(volume.name())) {
            groupOf(state, volume.name())
                .ifPresent(group -> {
                  groups.add(group);
                  grouped.addAll(group.names());
                });
          }
        });
    groups.sort(Comparator.comparing(Group::name));
    return groups;
  }

  /** Returns the group of a volume, or empty if it is not bound or needs no standby. */
  public static Optional<Group> groupOf(ClusterState state, String name) {
    @Nullable Volume volume = state.volumeByName(name).orElse(null);
    if (volume == null || volume.node() == null || state.standbyServices().findAny().isEmpty()) {
      return Optional.empty();
    }
    Id primary = volume.node();
    List<Volume> volumes = neededWith(state, volume);
    List<Service> services =
        volumes.stream()
            .flatMap(it -> followers(state, it))
            .distinct()
            .sorted(Comparator.comparing(service -> service.meta().name()))
            .toList();
    return services.stream()
        .flatMap(service -> Stream.ofNullable(specOf(state, service).standby()))
        .reduce(Standbys::stricter)
        .map(spec -> new Group(primary, volumes, services, spec));
  }

  /**
   * Returns a bound volume and those on its node that tasks need with it, sorted by name. Unlike
   * the companions of a move, they can be missing or outdated. If no service follows the volume any
   * longer, the result has the volumes that were {@linkplain #capturedWith captured with it}.
   */
  public static List<Volume> members(ClusterState state, Volume volume) {
    return followers(state, volume).findAny().isPresent()
        ? neededWith(state, volume)
        : capturedWith(state, volume);
  }

  /** Returns a volume and those on its node with the same latest capture, sorted by name. */
  public static List<Volume> capturedWith(ClusterState state, Volume volume) {
    Stream<Volume> others =
        state
            .volumes()
            .filter(it -> !it.id().equals(volume.id()) && Objects.equals(it.node(), volume.node()))
            .filter(it -> latest(List.of(volume, it)).isPresent());
    return Stream.concat(Stream.of(volume), others)
        .sorted(Comparator.comparing(Volume::name))
        .toList();
  }

  private static List<Volume> neededWith(ClusterState state, Volume volume) {
    Predicate<Volume> neighbors = it -> it.node() != null && it.node().equals(volume.node());
    return Stream.concat(
            Stream.of(volume), VolumeMoves.usedWith(state, volume.name(), neighbors).stream())
        .sorted(Comparator.comparing(Volume::name))
        .toList();
  }

  /**
   * Returns the first volume's latest round if all volumes have that capture on the same node.
   * Otherwise their copies are not from one moment, for example because a volume has been added.
   */
  public static Optional<Standby.Round> latest(List<Volume> volumes) {
    return Optional.ofNullable(of(volumes.getFirst()).latest())
        .filter(first ->
            volumes.stream()
                .map(volume -> of(volume).latest())
                .allMatch(round ->
                    round != null
                        && round.capture().equals(first.capture())
                        && round.copy().node().equals(first.copy().node())));
  }

  /**
   * Returns whether the bound node is ready and has reported the current data. Otherwise a standby
   * copy may be the only good copy, so nothing may overwrite or delete it.
   */
  public static boolean isPrimaryIntact(ClusterState state, Volume volume) {
    return volume.expectedStamp().isPresent() && isPrimaryAvailable(state, volume);
  }

  private static boolean isPrimaryAvailable(ClusterState state, Volume volume) {
    return !volume.isMissingOrOutdated()
        && Optional.ofNullable(volume.node())
            .flatMap(state::node)
            .filter(node -> node.status().state() == Node.State.READY)
            .isPresent();
  }

  /** Returns whether a node's standby copy of a volume may have data that exists nowhere else. */
  public static boolean hasOnlyCopy(ClusterState state, String name, Id node) {
    return state.volumeByName(name).stream()
        .flatMap(volume ->
            isPrimaryAvailable(state, volume)
                ? of(volume).retained().stream()
                : Stream.concat(of(volume).rounds(), Stream.ofNullable(of(volume).inherited())))
        .anyMatch(round -> isOn(state, round.copy(), node));
  }

  /**
   * Returns the recorded reason why the node of a group's latest round lacks an image or a path.
   */
  public static Optional<Reason> findStartProblem(ClusterState state, List<Volume> group) {
    return state
        .waitReason(group.getFirst().id())
        .filter(reason ->
            reason.is(ReasonCode.STANDBY_IMAGE_MISSING)
                || reason.is(ReasonCode.BIND_SOURCE_MISSING));
  }

  /** Returns whether a copy is on a node, or on its host under an earlier node ID. */
  public static boolean isOn(ClusterState state, Standby.Copy copy, Id node) {
    return copy.node().equals(node)
        || (state.node(copy.node()).map(Node::isDown).orElse(true)
            && state.node(node).filter(it -> it.meta().name().equals(copy.hostname())).isPresent());
  }

  /**
   * Returns a new copy of a bound volume on a node.
   *
   * @param unique an ID that no other copy of the volume has been created with
   */
  public static Standby.Copy newCopy(Volume volume, Id node, String hostname, Id unique) {
    return new Standby.Copy(node, hostname, unique + IncompleteCopies.idSuffix(volume));
  }

  /**
   * Returns the standby of a volume after a switchover. The old primary becomes the target, and its
   * previous copy becomes the first round, unless a third node has a round.
   *
   * @param volume the volume before the switchover
   * @param newPrimary the node to which the same commit binds the volume
   * @param attempt the ID of the switchover
   * @param now a time at which no task has written to the volume on the new primary
   */
  public static Standby reversed(Volume volume, Id newPrimary, Id attempt, Instant now) {
    Id old = Objects.requireNonNull(volume.node());
    Standby standby = of(volume).without(newPrimary).without(old);
    Standby.Copy copy =
        newCopy(volume, old, volume.hostname(), Id.derive(attempt, "standby " + volume.name()));
    long bytes = Optional.ofNullable(of(volume).latest()).map(Standby.Round::bytes).orElse(0L);
    return standby
        .withTarget(copy)
        .withInherited(
            standby.latest() == null
                ? new Standby.Round(copy, attempt, now, Duration.ZERO, bytes)
                : null)
        .withProblem(null)
        .withPreviousNodes(
            Stream.concat(standby.previousNodes().stream(), Stream.of(old)).toList());
  }

  /**
   * Returns a volume that is bound to restored data on a node. Its latest round is of other data.
   * That round is retained, unless the old primary still has that data.
   */
  public static Volume restoredOn(ClusterState state, Volume volume, Node node) {
    Volume restored = volume.boundTo(node);
    @Nullable Standby standby = restored.standby();
    return standby != null && isPrimaryIntact(state, volume)
        ? restored.withStandby(standby.withLatest(null).withInherited(null))
        : restored.withRetiredStandby();
  }

  /**
   * Returns whether a change only records the result of a round in existing copies. Such changes
   * are frequent, and affect no task and no node's assignment.
   */
  public static boolean isRoundResult(Change change) {
    return change instanceof Change.Updated(Volume before, Volume after)
        && before.standby() != null
        && after.standby() != null
        && !before.standby().equals(after.standby())
        && before
            .withMeta(after.meta())
            .withStandby(after.standby())
            .withPosition(after.position())
            .equals(after)
        // A failed round can be the first sign that the primary has gone back in time.
        && (after.standby().problem() == null
            || after.standby().problem().equals(before.standby().problem()))
        && Objects.equals(before.standby().target(), after.standby().target())
        && Objects.equals(before.standby().inherited(), after.standby().inherited())
        && before
            .standby()
            .rounds()
            .map(Standby.Round::copy)
            .toList()
            .equals(after.standby().rounds().map(Standby.Round::copy).toList());
  }

  /** Returns the images that a node must get, because it has standby copies of their volumes. */
  public static List<VolumeMoves.Pull> pulls(ClusterState state, Id node) {
    return state
        .standbyVolumes()
        .filter(volume -> of(volume).target() != null && nodesOf(volume).anyMatch(node::equals))
        .flatMap(volume -> followers(state, volume))
        .map(service -> new VolumeMoves.Pull(pullId(service), service))
        .distinct()
        .sorted(Comparator.comparing(VolumeMoves.Pull::id))
        .toList();
  }

  /** Returns the ID under which a standby's node reports whether it has a service's image. */
  public static Id pullId(Service service) {
    return Id.derive(service.revision(), "standby pull");
  }

  /** Returns the nodes that receive the rounds of a volume or hold the latest one. */
  static Stream<Id> nodesOf(Volume volume) {
    return of(volume).withRetained(List.of()).copies().map(Standby.Copy::node);
  }

  private static Stream<Service> followers(ClusterState state, Volume volume) {
    return state.servicesMounting(volume.name()).filter(it -> follows(state, it, volume));
  }

  private static boolean follows(ClusterState state, Service service, Volume volume) {
    ServiceSpec spec = specOf(state, service);
    return VolumeUse.slotOf(service.id(), spec, volume.name()).stream()
        .boxed()
        .flatMap(slot -> VolumeUse.of(service.id(), spec, spec.mode(), slot).stream())
        .anyMatch(use -> use.name().equals(volume.name()) && use.followsBinding());
  }

  private static ServiceSpec specOf(ClusterState state, Service service) {
    return state.spec(service.id()).orElseThrow();
  }

  private static StandbySpec stricter(StandbySpec first, StandbySpec second) {
    return new StandbySpec(
        Collections.min(List.of(first.every(), second.every())),
        Collections.min(List.of(first.maxPause(), second.maxPause())),
        first.failover() == second.failover() ? first.failover() : StandbySpec.Failover.MANUAL,
        Collections.min(List.of(first.maxAge(), second.maxAge())));
  }
}
