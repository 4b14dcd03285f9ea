package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Failover;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.simulation.SimVolume.Content;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that a failover leaves at most one writer unless it is forced, that it promotes only a
 * complete copy of at least the announced time, and that only a user deletes a diverged copy.
 */
final class FailoverInvariant implements Invariant {
  private final SimWorld world;
  private final Set<String> observed = new TreeSet<>();
  private final Map<Id, Content> captures = new HashMap<>();
  private final Map<Id, Instant> announced = new HashMap<>();
  private final List<Diverged> diverged = new ArrayList<>();

  /**
   * The data of a former primary.
   *
   * @param fenced whether nothing may write to it any longer
   */
  private record Diverged(SimHost host, SimVolume original, Content content, boolean fenced) {
    boolean isIn(SimVolume volume) {
      return !volume.incomplete
          && volume.name.startsWith(original.name)
          && volume.content.includes(content);
    }
  }

  FailoverInvariant(SimWorld world) {
    this.world = world;
  }

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    return observed;
  }

  void observe(String outcome) {
    observed.add(outcome);
  }

  void onCaptured(Id capture, Content content) {
    captures.put(capture, content);
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Volume before, Volume after)) {
        if (after.move() != null) {
          after
              .failover()
              .ifPresent(it ->
                  announced.putIfAbsent(
                      Objects.requireNonNull(after.move()).attempt(), it.capturedAt()));
        } else if (before.move() != null && before.failover().isPresent()) {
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
    observe(failover.automatic() ? "automatic" : failover.forced() ? "forced" : "manual");
    // A user can delete the copy just before the commit.
    boolean wrong =
        world
            .hostOf(move.target())
            .flatMap(host -> host.engine().volume(volume.name()))
            .filter(copy -> !copy.recreated)
            .filter(copy -> copy.incomplete || copy.content != captures.get(failover.capture()))
            .isPresent();
    if (wrong
        || failover.capturedAt().isBefore(Objects.requireNonNull(announced.get(move.attempt())))) {
      throw new InvariantViolation(
          "only a complete copy is promoted", volume.name() + ": " + failover);
    }
    SimHost primary = world.hostOf(Objects.requireNonNull(volume.node())).orElseThrow();
    primary
        .engine()
        .volume(volume.name())
        .filter(original -> !original.recreated)
        .ifPresent(original ->
            diverged.add(new Diverged(primary, original, original.content, !failover.forced())));
  }

  @Override
  public void onVolumeDeleted(SimHost host, SimVolume volume) {
    diverged.removeIf(copy -> copy.host().equals(host) && copy.isIn(volume));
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
          && engine.hasWriter(name)
          && engine.volumes().contains(copy.original())) {
        throw new InvariantViolation(
            "a failover that is not forced leaves at most one writer", location);
      }
    }
  }
}
