package dev.skep.controllers.disruption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.task.VolumeCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the table of decisions. Run it with {@code -Dskep.docs.write=true} to regenerate it. */
class StopPageTest {
  private static final Path PAGE = Path.of("../docs/internals/stops.md");
  private static final SpecModifier VOLUME = SpecModifier.volume("data");
  private static final SpecModifier BUDGET = spec -> spec.withDisruption(new DisruptionSpec(1, ""));
  private static final SpecModifier STANDBY =
      spec -> spec.withStandby(StandbySpec.every(Duration.ofMinutes(1)));

  @Test
  void tableShowsTheDecisions() throws IOException {
    String table =
        String.join(
            "\n",
            "<!-- table -->",
            "| Running task | Rollout | Drain | Shutdown | Misplacement | Move | Backup |",
            "|---|---|---|---|---|---|---|",
            row("`stop-first`", SpecModifier.stopFirst()),
            row("`stop-first`, with a budget", SpecModifier.stopFirst(), BUDGET),
            row("`start-first`", SpecModifier.startFirst()),
            row("Pinned volume", VOLUME, SpecModifier.startFirst()),
            row("Pinned volume, with a budget", VOLUME, BUDGET),
            row("Pinned volume with a standby", VOLUME, STANDBY),
            row(
                "One-time work with a pinned volume",
                VOLUME,
                SpecModifier.mode(new Mode.ReplicatedJob(1, 1))),
            "<!-- /table -->");
    String page = Files.readString(PAGE).replaceFirst("(?s)<!-- table -->.*<!-- /table -->", table);
    if (Boolean.getBoolean("skep.docs.write")) {
      Files.writeString(PAGE, page);
    }

    assertThat(Files.readString(PAGE))
        .as("regenerate %s with -Dskep.docs.write=true", PAGE)
        .contains(table);
  }

  @Test
  void rebalanceStartsFirstAndLeavesOneTimeWorkAlone() {
    StopCause cause = new StopCause.Rebalance();

    assertThat(decide(running(SpecModifier.stopFirst()), cause)).isEqualTo("after replacement");
    assertThat(decide(running(SpecModifier.mode(new Mode.ReplicatedJob(1, 1))), cause))
        .isEqualTo("never");
  }

  @Test
  void taskOnALostNodeWaitsForNothing() {
    ClusterFixture fixture = running(SpecModifier.startFirst(), BUDGET);
    fixture.node("a", Node.Availability.DRAIN).node("a", Node.State.DOWN);

    assertThat(decide(fixture, new StopCause.Drain(fixture.node("a")))).isEqualTo("now");
  }

  private static ClusterFixture running(SpecModifier... modifiers) {
    ClusterFixture fixture = ClusterFixture.nodes("a").service("app", 1, modifiers);
    while (fixture.state().tasks().noneMatch(Task::occupiesNode)) {
      new VolumeCluster(fixture).runControllers();
    }
    fixture.reportTask(fixture.state().tasks().findFirst().orElseThrow(), TaskState.RUNNING);
    return fixture.node("b", node -> node);
  }

  private static String row(String name, SpecModifier... modifiers) {
    ClusterFixture fixture = running(modifiers);
    ClusterState state = fixture.state();
    Service service = fixture.service("app");
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    Node node = fixture.node("a");
    boolean hasVolume = state.volumeByName("data").isPresent();
    return Stream.of(
            spec.isJob()
                ? ""
                : decide(
                    fixture,
                    new StopCause.Rollout(
                        service, EffectivePolicy.of(state, service.id(), spec, null).order())),
            decide(fixture, new StopCause.Drain(node.withAvailability(Node.Availability.DRAIN))),
            decide(fixture, new StopCause.Shutdown(node)),
            decide(fixture, new StopCause.Misplacement()),
            hasVolume ? decide(fixture, new StopCause.Move(false)) : "",
            hasVolume ? decide(fixture, new StopCause.Backup(false)) : "")
        .collect(Collectors.joining(" | ", "| " + name + " | ", " |"));
  }

  private static String decide(ClusterFixture fixture, StopCause cause) {
    return switch (StopRules.decide(
        fixture.state(), cause, fixture.state().tasks().findFirst().orElseThrow())) {
      case StopDecision.Now _ -> "now";
      case StopDecision.WithinBudget _ -> "within the budget";
      case StopDecision.AfterReplacement _ -> "after replacement";
      case StopDecision.AfterHandover _ -> "after handover";
      case StopDecision.AfterCompletion(Duration timeout) ->
          "after completion (" + ComposeValues.duration(timeout) + ")";
      case StopDecision.ByDeadline _ -> "by a deadline";
      case StopDecision.Never _ -> "never";
    };
  }
}
