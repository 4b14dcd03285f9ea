package dev.skep.server.ops.volumes;

import dev.skep.admission.volume.VolumeLookup;
import dev.skep.agent.runtime.VolumeStore.VolumeSize;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.HistoryPosition;
import dev.skep.api.volume.LastBackup;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeCopy;
import dev.skep.api.volume.VolumeHistory;
import dev.skep.api.volume.VolumeHistory.Presence;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import dev.skep.api.volume.VolumeOperation.Relocation;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.StandbyView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.controllers.slots.VolumeDisruption;
import dev.skep.server.ops.view.StandbyViews;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Renders volumes from their bindings and the nodes' inventories. If a node has just measured its
 * volumes, that list replaces its inventory.
 */
public final class VolumeViews {
  private final ClusterState state;
  private final VolumeSizes sizes;

  /** The copies by volume name and node. */
  private final Map<String, Map<Id, VolumeSize>> copies = new TreeMap<>();

  private final Map<Location, Set<String>> mountedBy = new HashMap<>();
  private final Map<String, Set<String>> followedBy = new HashMap<>();
  private final Map<String, Set<String>> starting = new HashMap<>();
  private final Map<String, Set<String>> diverged = new HashMap<>();
  private final Map<String, String> startErrors = new HashMap<>();
  private final Map<String, Long> pauses = new HashMap<>();

  private final Map<String, StandbyView> standbys;

  private record Location(String volume, Id node) {}

  /** Indexes all volumes and their users, as of the time of the state's latest commit. */
  public VolumeViews(ClusterState state, VolumeSizes sizes) {
    this(state, sizes, state.time());
  }

  /** Indexes all volumes and their users, and evaluates their standbys at the given time. */
  public VolumeViews(ClusterState state, VolumeSizes sizes, Instant now) {
    this.standbys = StandbyViews.all(state, now);
    this.state = state;
    this.sizes = sizes;
    state.nodes().forEach(this::addCopies);
    state
        .volumes()
        .filter(volume -> volume.node() != null || volume.hasStandbyRounds())
        .forEach(volume -> copies.putIfAbsent(volume.name(), Map.of()));
    state.tasks().filter(task -> !task.state().isTerminal()).forEach(this::addUser);
    state.activeServices().forEach(this::addUser);
    DivergedCopies.renamed(state).forEach(copy -> add(diverged, copy.volume(), copy.name()));
    state
        .volumes()
        .forEach(volume ->
            DivergedCopies.pending(state, volume)
                .forEach(copy -> add(diverged, volume.name(), copy.nameFor(volume.name()))));
    state
        .tasks()
        .filter(task -> task.state() == TaskState.FAILED || task.state() == TaskState.REJECTED)
        .sorted(Comparator.comparing(task -> task.status().at()))
        .forEach(this::addFailure);
  }

  private void addCopies(Node node) {
    @Nullable VolumeInventory inventory = node.description().volumes();
    List<String> names = inventory == null ? List.of() : inventory.local();
    List<VolumeSize> listed = names.stream().map(name -> new VolumeSize(name, -1, false)).toList();
    for (VolumeSize copy : sizes.measured().getOrDefault(node.id(), listed)) {
      copies.computeIfAbsent(copy.name(), _ -> new HashMap<>()).put(node.id(), copy);
    }
  }

  private void addUser(Task task) {
    for (String name : SlotVolumes.mountedBy(state, task)) {
      add(
          mountedBy,
          new Location(name, Objects.requireNonNull(task.node())),
          VolumeLookup.serviceOf(state, task));
    }
    for (VolumeUse use : VolumeUse.of(state, task)) {
      String service = VolumeLookup.serviceOf(state, task);
      if (task.node() != null) {
        add(mountedBy, new Location(use.name(), task.node()), service);
      }
      if (use.followsBinding() && task.shouldRun()) {
        add(followedBy, use.name(), service);
        if (task.state() != TaskState.RUNNING) {
          add(starting, use.name(), service);
        } else if (task.displacement() && task.status().runningSince() != null) {
          // The commit that stops a task also creates its replacement.
          Duration pause = Duration.between(task.meta().createdAt(), task.status().runningSince());
          pauses.merge(use.name(), pause.toMillis(), Math::max);
        }
      }
    }
  }

  /**
   * Records a failure that occurred after the binding last changed, unless the service runs now.
   */
  private void addFailure(Task task) {
    String service = VolumeLookup.serviceOf(state, task);
    for (Volume volume : VolumeUse.bindings(state, task)) {
      if (task.shouldRun()) {
        add(starting, volume.name(), service);
      }
      if (Objects.equals(task.node(), volume.node())
          && !task.status().at().isBefore(volume.meta().updatedAt())
          && starting.getOrDefault(volume.name(), Set.of()).contains(service)) {
        startErrors.put(
            volume.name(),
            "service %s failed to start: %s".formatted(service, task.status().error()));
      }
    }
  }

  /** Adds a service by its spec, so that its volume does not look unused while it has no task. */
  private void addUser(Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    VolumeUse.of(service.id(), spec, spec.mode(), 1).stream()
        .filter(VolumeUse::followsBinding)
        .forEach(use -> add(followedBy, use.name(), spec.name()));
  }

  private static <K> void add(Map<K, Set<String>> index, K key, String service) {
    index.computeIfAbsent(key, _ -> new TreeSet<>()).add(service);
  }

  /** Returns all volumes that exist or are bound, sorted by name. */
  public List<VolumeView> all() {
    return copies.keySet().stream().map(this::of).toList();
  }

  /** Returns one volume. It has no copies if it neither exists nor is bound. */
  public VolumeView of(String name) {
    Optional<Volume> volume = state.volumeByName(name);
    Optional<Id> bound = volume.map(Volume::node);
    Set<Id> nodes = new TreeSet<>(copies.getOrDefault(name, Map.of()).keySet());
    bound.ifPresent(nodes::add);
    standbyCopies(volume).forEach(copy -> nodes.add(copy.node()));
    String boundId = bound.map(Id::toString).orElse("");
    return new VolumeView(
        name,
        boundId,
        bound.map(node -> copyOn(name, node).hostname()).orElse(""),
        volume.map(this::move).orElse(null),
        volume.map(Volume::moveFailure).map(Reason::message).orElse(""),
        volume.map(Volume::moveFailure).map(ReasonView::of).orElse(null),
        volume.filter(Volume::isHeld).map(Volume::activity).orElse(""),
        List.copyOf(starting.getOrDefault(name, Set.of())),
        startErrors.getOrDefault(name, ""),
        pauses.get(name),
        nodes.stream()
            .map(node -> copy(name, volume, node))
            .sorted(
                Comparator.comparing((VolumeView.Copy copy) -> !copy.nodeId().equals(boundId))
                    .thenComparing(VolumeView.Copy::node))
            .toList(),
        List.copyOf(diverged.getOrDefault(name, Set.of())),
        LastBackup.of(state, name)
            .filter(last ->
                volume
                    .filter(it ->
                        HistoryPosition.of(it, last.snapshot()) instanceof HistoryPosition.Unknown)
                    .isEmpty())
            .map(VolumeViews::snapshot)
            .orElse(null),
        standbys.get(name),
        VolumeHistory.of(state, name).stream().map(copy -> historyEntry(name, copy)).toList());
  }

  private VolumeView.HistoryEntry historyEntry(String name, VolumeCopy copy) {
    return new VolumeView.HistoryEntry(
        copy.role().name().toLowerCase(Locale.ROOT).replace('_', '-'),
        copy.name(),
        copy instanceof VolumeCopy.Local local ? local.hostname() : "",
        copy instanceof VolumeCopy.Snapshot saved ? saved.last().backup().meta().name() : "",
        copy.time(),
        VolumeRecovery.command(state, name, copy).orElse(""));
  }

  private static Stream<Standby.Copy> standbyCopies(Optional<Volume> volume) {
    return volume.map(Volume::standby).stream().flatMap(Standby::copies);
  }

  /** Returns the round that a standby copy on a node holds. */
  private Optional<Standby.Round> roundOn(Optional<Volume> volume, Id node) {
    return volume.map(Volume::standby).stream()
        .flatMap(Standby::rounds)
        .filter(round -> Standbys.isOn(state, round.copy(), node))
        .findFirst();
  }

  private static VolumeView.Snapshot snapshot(LastBackup last) {
    SavedSnapshot snapshot = last.snapshot();
    return new VolumeView.Snapshot(
        snapshot.id(), last.backup().meta().name(), snapshot.takenAt(), snapshot.onVolumeDisk());
  }

  private VolumeView.@Nullable Move move(Volume volume) {
    if (!volume.isRelocating() || volume.node() == null) {
      return null;
    }
    Volume.Move move = Relocation.of(volume).orElseThrow().move();
    Id source = volume.node();
    List<String> names = VolumeMoves.of(state, move.attempt()).stream().map(Volume::name).toList();
    boolean mounted =
        names.stream().anyMatch(name -> mountedBy.containsKey(new Location(name, source)));
    return new VolumeView.Move(
        move.target().toString(),
        VolumeLookup.hostname(state, move.target()),
        FailingOver.of(volume)
            .map(it -> it.failover().fenced() ? "promoting" : "fencing")
            .orElse(!move.stopsTasks() ? "copying" : mounted ? "stopping" : "finishing"),
        names,
        move.bytesPerSecond(),
        VolumeDisruption.whyMoveWaits(state, move).map(ReasonView::of).orElse(null));
  }

  private VolumeView.Copy copy(String name, Optional<Volume> volume, Id node) {
    @Nullable VolumeSize size = copies.getOrDefault(name, Map.of()).get(node);
    Optional<Id> current =
        volume.map(Volume::node).or(() -> SlotVolumes.findLatestCopy(state, name).map(Node::id));
    VolumeCopy.Local copy = copyOn(name, node);
    String status = status(copy.role());
    Set<String> services =
        new TreeSet<>(mountedBy.getOrDefault(new Location(name, node), Set.of()));
    if (current.map(node::equals).orElse(status.equals("unbound"))) {
      services.addAll(followedBy.getOrDefault(name, Set.of()));
    }
    return new VolumeView.Copy(
        node.toString(),
        copy.hostname(),
        state
            .node(node)
            .map(found -> found.status().state().name().toLowerCase(Locale.ROOT))
            .orElse("removed"),
        status,
        size == null || size.bytes() < 0
            ? roundOn(volume, node).map(Standby.Round::bytes).orElse(null)
            : Long.valueOf(size.bytes()),
        sizes.errors().getOrDefault(node, ""),
        List.copyOf(services));
  }

  private VolumeCopy.Local copyOn(String name, Id node) {
    @Nullable VolumeSize size = copies.getOrDefault(name, Map.of()).get(node);
    Presence presence =
        size == null
            ? Presence.ABSENT
            : size.incomplete() ? Presence.INCOMPLETE : Presence.COMPLETE;
    return VolumeHistory.on(state, name, node, presence);
  }

  private static String status(VolumeCopy.Role role) {
    return switch (role) {
      case PRIMARY -> "bound";
      case PREVIOUS, UNKNOWN, PRE_RESTORE -> "unbound";
      default -> role.name().toLowerCase(Locale.ROOT);
    };
  }
}
