package dev.skep.controllers.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Route;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.wire.agent.ProxyConfig.TaskPort;
import dev.skep.controllers.ClusterFixture;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which tasks keep the port 80 when the port of their route becomes 8080. */
class EarlierPortsTest {
  private static final Route CHANGED = Route.of("web.test", 8080);
  private static final SpecModifier NEW_PORT = spec -> spec.withRoutes(List.of(CHANGED));

  private final ClusterFixture fixture =
      ClusterFixture.nodes("a")
          .service("web", 2, spec -> spec.withRoutes(List.of(Route.of("web.test", 80))))
          .tasks("web", "1 running@a");

  private List<TaskPort> earlierPorts(Route route) {
    return EarlierPorts.of(fixture.state(), Samples.id("web"), route);
  }

  @Test
  void onlyTheTasksOfThePreviousReleaseKeepTheirPort() {
    fixture.updateService(
        "web", spec -> SpecModifier.applyAll(spec, SpecModifier.image("web:2"), NEW_PORT));
    fixture.tasks("web", "2 running@a");

    assertThat(earlierPorts(CHANGED))
        .containsExactly(new TaskPort(fixture.newestTask("web", 1).id(), 80));
    assertThat(earlierPorts(Route.of("other.test", 8080))).isEmpty();
  }

  @Test
  void correctionThatReplacesNoTaskAppliesToAllTasks() {
    fixture.updateService("web", NEW_PORT);

    assertThat(earlierPorts(CHANGED)).isEmpty();
  }
}
