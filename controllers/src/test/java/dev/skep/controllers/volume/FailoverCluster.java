package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.Volume.Move.Phase;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A database on node a, whose volumes {@code data} and {@code wal} have a standby copy on node b.
 * Node c has nothing.
 */
public final class FailoverCluster {
  /** The default lease, plus 10% for clock drift, plus the safety margin. */
  public static final Duration FENCE = Duration.ofMillis(20_500);

  public static final Id ROUND = Samples.id("round");
  public static final List<String> VOLUMES = List.of("data", "wal");

  public static final SpecModifier SINGLETON =
      spec ->
          spec.withTask(
              spec.task().withIsolation(new IsolationPolicy(null, Duration.ofSeconds(15))));

  public final ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c");
  public final VolumeCluster cluster = new VolumeCluster(fixture);

  public FailoverCluster(SpecModifier... modifiers) {
    cluster.hasVolumes("a", "data", "wal");
    cluster.hasVolumes("b");
    cluster.hasVolumes("c");
    fixture.service(
        "db",
        1,
        SpecModifier.volume("data"),
        SpecModifier.volume("wal"),
        spec -> SpecModifier.applyAll(spec, modifiers));
    cluster.settle();
    reportStamps("a", Map.of("data", volume("data").stamp(), "wal", volume("wal").stamp()));
    commitRound();
  }

  /** Asks for a standby with a {@code max_age} of one minute. */
  public static SpecModifier standby(StandbySpec.Failover failover) {
    return spec ->
        spec.withStandby(StandbySpec.every(Duration.ofSeconds(10)).withFailover(failover));
  }

  /** Makes a node report the given local volumes. */
  public void reportStamps(String node, Map<String, VolumeStamp> stamps) {
    report(node, VolumeInventory.of(stamps.keySet(), List.of()).withStamps(stamps));
  }

  public void report(String node, VolumeInventory inventory) {
    fixture.apply(
        new Mutation.DescribeNode(
            Samples.id(node), fixture.node(node).description().withVolumes(inventory)));
  }

  /** Records a round of the current time. */
  public void commitRound() {
    for (String name : VOLUMES) {
      Standby.Copy copy = new Standby.Copy(Samples.id("b"), "b", "copy-" + name);
      Standby.Round round = new Standby.Round(copy, ROUND, fixture.now(), Duration.ZERO, 0);
      fixture.put(volume(name).withStandby(Standby.NONE.withTarget(copy).withLatest(round)));
    }
  }

  public Volume volume(String name) {
    return cluster.volume(name);
  }

  /** Sets the state of a node, and runs the controllers. */
  public void setState(String node, Node.State state) {
    fixture.node(node, state);
    cluster.settle();
  }

  /** Moves the failover in progress to the phase in which the copies are marked as complete. */
  public void beginSwitch() {
    for (String name : VOLUMES) {
      fixture.put(
          volume(name)
              .withMove(Objects.requireNonNull(volume(name).move()).withPhase(Phase.SWITCHING)));
    }
  }

  /** Describes the failover: its phase, or the reason why there is none. */
  public String status() {
    Volume volume = volume("data");
    return volume
        .failover()
        .map(failover -> failover.fenced() ? "fenced" : "fencing")
        .orElse(volume.moveFailure() == null ? "" : volume.moveFailure().message());
  }
}
