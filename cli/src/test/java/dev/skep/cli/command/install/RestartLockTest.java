package dev.skep.cli.command.install;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.command.install.MaintenanceLabel.Stage;
import dev.skep.cli.command.install.RestartLock.Step;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RestartLockTest {
  private static final List<String> MANAGERS = List.of("a", "b", "c");

  private final Map<String, String> labels = new HashMap<>();
  private final Map<String, String> statuses = new HashMap<>();
  private Instant now = Instant.EPOCH;

  private NodeView node(String name) {
    return InstallFixtures.node(
        name,
        statuses.getOrDefault(name, "reachable"),
        "0.1.0",
        labels.containsKey(name) ? Map.of(MaintenanceLabel.KEY, labels.get(name)) : Map.of());
  }

  private RestartLock read(String name) {
    return new RestartLock(node(name), MANAGERS.stream().map(this::node).toList(), now);
  }

  private void write(String name, Step step) {
    step.stage().ifPresent(stage -> labels.put(name, read(name).label(stage).text()));
  }

  /** The cluster has not noticed a restart yet, and each write happens long after its read. */
  @Test
  void managersRestartOneAtATimeInAnyInterleaving() {
    Random random = new Random(0);
    for (int run = 0; run < 200; run++) {
      List<String> waiting = new ArrayList<>(MANAGERS);
      Map<String, Step> decided = new HashMap<>();
      Set<String> restarting = new HashSet<>();
      for (int turn = 0; turn < 1_000 && !waiting.isEmpty(); turn++) {
        String name = waiting.get(random.nextInt(waiting.size()));
        Step step = decided.remove(name);
        if (restarting.remove(name)) {
          labels.remove(name);
          waiting.remove(name);
        } else if (step == null) {
          decided.put(name, read(name).next());
        } else if (step.blocker().isEmpty()) {
          assertThat(restarting).isEmpty();
          restarting.add(name);
        } else {
          write(name, step);
        }
      }
      assertThat(waiting).isEmpty();
    }
  }

  @Test
  void managerReleasesTheLockWhileAnotherIsUnreachable() {
    write("a", read("a").next());
    statuses.put("c", "unreachable");

    Step step = read("a").next();

    assertThat(step.stage()).contains(Stage.PENDING);
    assertThat(step.blocker().orElseThrow()).contains("would break the quorum");
    write("a", step);
    assertThat(read("a").next().stage()).isEmpty();
    assertThat(MaintenanceLabel.unfinished(node("a"))).isEmpty();
  }

  @Test
  void managerWaitsForAWholeMaintenanceAndKeepsItsLabel() {
    labels.put("a", new MaintenanceLabel(Stage.FINISHED, now, "ann@pc:1", "x", "", "").text());

    assertThat(read("a").next())
        .isEqualTo(
            new Step(
                Optional.empty(),
                Optional.of("ann@pc:1 has not finished maintaining the cluster")));
    assertThat(read("b").next().stage()).contains(Stage.PENDING);
    now = now.plus(MaintenanceLabel.MAX_AGE);
    assertThat(read("b").next().stage()).contains(Stage.STARTED);
  }

  @Test
  void demotionOfALostManagerReleasesItsLock() {
    write("a", read("a").next());
    assertThat(read("b").next().blocker().orElseThrow()).contains("demote it");

    statuses.put("a", "worker");

    assertThat(read("b").next().stage()).contains(Stage.STARTED);
  }

  @Test
  void managerWaitsWhileALostOneIsBeingReplaced() {
    statuses.put("a", "worker");
    assertThat(read("b").whyManual(false).orElseThrow()).contains("add a third manager");

    statuses.remove("a");
    assertThat(read("b").whyManual(false)).isEmpty();
    assertThat(read("b").whyManual(true).orElseThrow()).contains("skep swarm unlock");
  }
}
