package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Failover;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Standbys;
import dev.skep.simulation.SimVolume.Content;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that a failover leaves at most one writer unless it is forced, that it promotes only a
 * complete copy of at least the announced time, and that only a user deletes a diverged copy.
 */
final class FailoverInvariant implements Invariant {
  private final SimWorld world;
  private final StandbyInvariant rounds;
  private final Set<String> observed = new TreeSet<>();
  private final List<Diverged> diverged = new ArrayList<>();

  /**
   * The tasks that the state has forgotten while they may be running: those that a user removed and
   * that were then orphaned, and those that a restored state lacks.
   */
  private final Set<Id> forgotten = new HashSet<>();

  /**
   * The data of a former primary.
   *
   * @param fenced whether nothing may write to it any longer
   */
  private record Diverged(SimHost host, SimVolume original, Content content, boolean fenced) {
    boolean isIn(SimVolume volume) {
      return !volume.incomplete
          && DivergedCopy.volumeOf(volume.name).orElse(volume.name).equals(original.name)
          && volume.content.includes(content);
    }
  }

  FailoverInvariant(SimWorld world, StandbyInvariant rounds) {
    this.rounds = rounds;
    this.world = world;
  }

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    return observed;
  }

  void observe(String outcome) {
    observed.add(outcome);
  }

  /** Called when a standby copy with a retained round becomes an ordinary volume. */
  void onSetAside(SimVolume copy) {
    observe("retained round renamed");
    rounds.excuse(copy);
  }

  /** Checks a volume that a prune has deleted. */
  void checkPruned(SimHost host, SimVolume volume) {
    if (diverged.stream().anyMatch(copy -> copy.host().equals(host) && copy.isIn(volume))) {
      throw new InvariantViolation(
          "a diverged copy survives a prune", volume.name + " on " + host.name());
    }
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Task _, Task task)
          && task.state() == TaskState.ORPHANED
          && task.desired() == TaskState.REMOVE) {
        forgotten.add(task.id());
      } else if (change instanceof Change.Updated(Volume before, Volume after)) {
        if (after.node() != null
            && (before.node() == null || (before.former() != null && before.move() == null))) {
          // The former primary is bound again in a failback, or if a user gives up the promoted
          // copy.
          diverged.removeIf(copy ->
              copy.host().node().equals(after.node())
                  && copy.original().name.equals(after.name())
                  && copy.host().engine().volumes().contains(copy.original()));
        }
        if (after.move() == null && before.move() != null && before.failover().isPresent()) {
          if (before.move().target().equals(after.node())) {
            checkPromoted(before, before.move(), before.failover().get());
          } else {
            observe(Objects.requireNonNull(after.moveFailure()).causes().getFirst().code());
          }
        }
      }
    }
  }

  private void checkPromoted(Volume volume, Volume.Move move, Failover failover) {
    observe("promoted " + volume.name());
    observe(failover.automatic() ? "automatic" : failover.forced() ? "forced" : "manual");
    if (Standbys.of(volume).previousNodes().contains(move.target())) {
      observe("promoted the former primary");
    }
    // A user can delete the copy just before the commit.
    boolean wrong =
        world
            .hostOf(move.target())
            .flatMap(host -> host.engine().volume(volume.name()))
            .filter(copy -> !copy.recreated)
            .filter(copy -> copy.incomplete || !hasRound(volume, copy, failover))
            .isPresent();
    if (wrong) {
      throw new InvariantViolation(
          "only a complete copy is promoted", volume.name() + ": " + failover);
    }
    SimHost primary =
        world.hosts().stream()
            .filter(it -> it.name().equals(volume.hostname()))
            .findAny()
            .orElseThrow();
    primary
        .engine()
        .volume(volume.name())
        // In a restored cluster state, the primary can be a node that has received a standby copy.
        .filter(original -> !original.recreated && !original.incomplete)
        // The engine creates an empty volume for a container if the stamped one was deleted.
        .filter(original ->
            original.stamp != null
                || original.content != SimVolume.Content.EMPTY
                || !volume.stamped())
        .ifPresent(original ->
            diverged.add(new Diverged(primary, original, original.content, !failover.forced())));
  }

  private boolean hasRound(Volume volume, SimVolume copy, Failover failover) {
    return copy.round(failover.capture())
        .filter(round -> round.content() == copy.content)
        .filter(round -> rounds.findMissingWrite(volume, round, failover.capturedAt()).isEmpty())
        .isPresent();
  }

  @Override
  public void onVolumeDeleted(SimHost host, SimVolume volume) {
    diverged.removeIf(copy -> copy.host().equals(host) && copy.isIn(volume));
  }

  @Override
  public void onVolumeRewound(SimHost host, SimVolume volume) {
    diverged.removeIf(copy -> copy.original().equals(volume));
  }

  /** A restored state that lacks a failover binds the former primary again. */
  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    lost.tasks().map(Task::id).filter(id -> restored.task(id).isEmpty()).forEach(forgotten::add);
    diverged.removeIf(copy ->
        copy.host().engine().volumes().contains(copy.original())
            && restored.volumeByName(copy.original().name).stream()
                .flatMap(volume -> volume.diverged().stream())
                .noneMatch(known -> known.hostname().equals(copy.host().name())));
  }

  /** A singleton always counts, because its lease fences it. */
  private boolean hasKnownWriter(SimEngine engine, String volume) {
    return engine.containers().stream()
        .filter(it -> it.phase() == SimEngine.Phase.RUNNING && it.volumes().contains(volume))
        .map(SimEngine.Container::task)
        .anyMatch(
            task -> task.spec().isolation().lease() != null || !forgotten.contains(task.id()));
  }

  @Override
  public void checkContainers(ClusterState state, List<SimHost> hosts) {
    for (Diverged copy : diverged) {
      SimEngine engine = copy.host().engine();
      String name = copy.original().name;
      String location = name + " on " + copy.host().name();
      if (engine.volumes().stream().noneMatch(copy::isIn)) {
        throw new InvariantViolation("a diverged copy is never lost", location);
      } else if (copy.fenced()
          && hasKnownWriter(engine, name)
          && engine.volumes().contains(copy.original())) {
        throw new InvariantViolation(
            "a failover that is not forced leaves at most one writer", location);
      }
    }
  }
}
