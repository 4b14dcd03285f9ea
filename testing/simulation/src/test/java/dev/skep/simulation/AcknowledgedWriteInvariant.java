package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.simulation.SimEngine.Container;
import dev.skep.simulation.SimEngine.Phase;
import dev.skep.simulation.SimVolume.Content;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that no acknowledged write becomes unreachable, unless its path is disposable or skep
 * names the copy that has it. A write is acknowledged once the managers count its task as running.
 *
 * <p>The check follows paths in containers, and does not ask the code under test what they are.
 */
final class AcknowledgedWriteInvariant implements Invariant {
  private static final String NAME = "no acknowledged write becomes unreachable";

  /** A path whose files must survive for each slot. */
  static final String OWN = "/own";

  /** A path whose files all tasks of the service must see. */
  static final String COMMON = "/common";

  /** Time after which a successor no longer waits for the first report of a task. */
  private static final Duration REPORT_TIMEOUT = Duration.ofMinutes(1);

  private final SimWorld world;

  /** The containers that have acknowledged writes at each place, oldest first. */
  private final Map<Place, List<Writer>> writers = new HashMap<>();

  /** The number of times that each node has been marked as down. */
  private final Map<Id, Integer> losses = new HashMap<>();

  private final Map<Id, Assignment> assignments = new HashMap<>();

  /** The volumes that a user has pruned before their bindings were confirmed. */
  private final Set<SimVolume> pruned = new HashSet<>();

  /** The tasks that should stop, and whose start their nodes have not reported in time. */
  private final Set<Id> overdue = new HashSet<>();

  private final Set<Id> acknowledged = new HashSet<>();
  private final Set<String> observed = new TreeSet<>();

  private record Place(String service, String slot, String path) {}

  /** The position of a task among all assignments, and the losses of its node at that time. */
  private record Assignment(int order, int losses) {}

  /**
   * A container that has acknowledged writes.
   *
   * @param late whether it had new files in an image's volume, and was reported so late that its
   *     successor could be assigned without them
   */
  private record Writer(
      Id task,
      Id node,
      Container container,
      SimVolume files,
      Assignment assignment,
      boolean late) {}

  AcknowledgedWriteInvariant(SimWorld world) {
    this.world = world;
  }

  /** Returns whether each slot of a spec has files at {@link #OWN}, so its tasks cannot overlap. */
  static boolean hasOwnFiles(ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    return container.image().equals(SimEngine.IMAGE_WITH_VOLUME)
        || container.mounts().stream().anyMatch(mount -> mount.target().equals(OWN));
  }

  Set<String> observed() {
    return observed;
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Node before, Node after)
          && !before.isDown()
          && after.isDown()) {
        losses.merge(after.id(), 1, Integer::sum);
      } else if (change instanceof Change.Updated(Task before, Task after)
          && before.node() == null
          && after.node() != null) {
        assignments.put(
            after.id(), new Assignment(assignments.size(), losses.getOrDefault(after.node(), 0)));
      } else if (change instanceof Change.Updated(Task before, Task after)
          && !before.shouldRun()
          && !after.status().at().isBefore(before.status().at().plus(REPORT_TIMEOUT))) {
        overdue.add(after.id());
      }
    }
    for (SimHost host : world.hosts()) {
      for (Container container : host.engine().containers()) {
        Id task = container.task().id();
        if (commit.after().task(task).filter(it -> it.state() == TaskState.RUNNING).isPresent()
            && acknowledged.add(task)) {
          List.of(OWN, COMMON).forEach(path -> acknowledge(commit.after(), container, path));
        }
      }
    }
  }

  private void acknowledge(ClusterState state, Container container, String path) {
    @Nullable SimVolume files = container.filesAt(path);
    if (files == null || pruned.contains(files)) {
      return;
    }
    AssignedTask task = container.task();
    String slot = task.slot() == 0 ? task.node().toString() : String.valueOf(task.slot());
    Place place = new Place(task.serviceName(), path.equals(OWN) ? slot : "", path);
    List<Writer> earlier = writers.computeIfAbsent(place, _ -> new ArrayList<>());
    Assignment assignment = Objects.requireNonNull(assignments.get(task.id()));
    // A node that returns can report a task after its replacement has started.
    int position =
        (int) earlier.stream().filter(it -> it.assignment().order() < assignment.order()).count();
    if (position > 0) {
      checkSuccession(state, place, earlier.get(position - 1), container, files);
    }
    boolean late =
        task.spec().container().mounts().stream().noneMatch(it -> it.target().equals(path))
            && earlier.stream().noneMatch(it -> has(files, it))
            && (overdue.contains(task.id())
                || state
                    .tasksInSlot(task.service(), state.task(task.id()).orElseThrow().slotKey())
                    .flatMap(it -> Stream.ofNullable(assignments.get(it.id())))
                    .anyMatch(it -> it.order() > assignment.order()));
    earlier.add(position, new Writer(task.id(), task.node(), container, files, assignment, late));
  }

  private void checkSuccession(
      ClusterState state, Place place, Writer previous, Container next, SimVolume files) {
    boolean sameNode = previous.node().equals(next.task().node());
    boolean lost =
        losses.getOrDefault(previous.node(), 0) > previous.assignment().losses()
            || state.node(previous.node()).filter(node -> !node.isDown()).isEmpty();
    if (has(files, previous)) {
      observed.add(place.service() + (sameNode ? " stayed" : " traveled"));
    } else if (place.path().equals(OWN)
        && (lost
            || previous.late()
            || pruned.stream().anyMatch(it -> it.name.equals(previous.files().name))
            || losses.keySet().stream().anyMatch(node -> hadCopy(node, previous)))) {
      observed.add(place.service() + " started over");
    } else {
      throw new InvariantViolation(
          NAME,
          "%s lacks the writes of %s at %s".formatted(next.task().id(), previous.task(), place));
    }
  }

  /** The files can have moved to a node that was lost before a task ran there. */
  private boolean hadCopy(Id node, Writer writer) {
    return !node.equals(writer.node())
        && world.hostOf(node).stream()
            .flatMap(host -> host.engine().volumes().stream())
            .anyMatch(copy -> has(copy, writer));
  }

  private static boolean has(SimVolume copy, Writer writer) {
    Content written = writer.container().writtenTo(writer.files());
    return !copy.incomplete && copy.content.includes(written);
  }

  /** A prune can find a new volume unused before its node has confirmed the binding. */
  @Override
  public void onVolumeDeleted(SimHost host, SimVolume volume) {
    boolean confirmed =
        world
            .consensus()
            .state()
            .volumeByName(volume.name)
            .filter(it -> it.node() == null ? volume.stamp != null : it.expectedStamp().isPresent())
            .isPresent();
    if (!confirmed) {
      pruned.add(volume);
      writers.values().forEach(all -> all.removeIf(writer -> writer.files().equals(volume)));
      writers.values().removeIf(List::isEmpty);
    }
  }

  @Override
  public void checkContainers(ClusterState state, List<SimHost> hosts) {
    for (SimHost host : hosts) {
      Map<SimVolume, Id> users = new HashMap<>();
      for (Container container : host.engine().containers()) {
        @Nullable SimVolume files = container.filesAt(OWN);
        @Nullable Id other =
            files == null || container.phase() != Phase.RUNNING
                ? null
                : users.put(files, container.task().id());
        if (other != null) {
          throw new InvariantViolation(
              "the files of a slot have one writer", other + " and " + container.task().id());
        }
      }
    }
  }

  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    List<SimVolume> named =
        SlotVolumes.leftBehind(world.consensus().state()).stream()
            .flatMap(copy ->
                world
                    .hostOf(copy.node().id())
                    .flatMap(it -> it.engine().volume(copy.name().toString()))
                    .stream())
            .toList();
    writers.forEach((place, all) -> {
      SimVolume latest = all.getLast().files();
      for (Writer writer : all) {
        if (has(latest, writer)) {
          continue;
        }
        if (named.stream().anyMatch(copy -> has(copy, writer))) {
          observed.add("copy named");
        } else {
          problem.accept("%s: the writes of %s at %s".formatted(NAME, writer.task(), place));
        }
      }
    });
  }
}
