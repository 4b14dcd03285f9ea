package dev.skep.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.HostPathInventory.Content;
import dev.skep.api.model.HostPathInventory.Finding;
import dev.skep.api.wire.agent.SessionMessage.HostPathReport;
import dev.skep.api.wire.agent.SessionMessage.HostPathRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HostPathMonitorTest {
  private static final Finding FILES = Finding.of(Content.FILES);

  private final SimulatedNode node = new SimulatedNode();

  private Optional<Map<String, Finding>> nextReport() {
    node.advance(HostPathMonitor.INTERVAL);
    return AgentReports.poll(node.agent, HostPathReport.class).map(it -> it.hostPaths().paths());
  }

  @Test
  void changingFilesCauseOnlyOneFurtherReport() {
    Finding first = new Finding(Content.FILES, "a");
    node.runtime.hostPaths.put("/srv", first);
    assertThat(nextReport()).isEmpty();

    node.agent.inspectHostPaths(new HostPathRequest(List.of("/srv"), List.of()));
    assertThat(nextReport()).contains(Map.of("/srv", first));
    assertThat(nextReport()).isEmpty();

    node.runtime.hostPaths.put("/srv", new Finding(Content.FILES, "b"));
    assertThat(nextReport()).contains(Map.of("/srv", FILES));
    node.runtime.hostPaths.put("/srv", new Finding(Content.FILES, "c"));
    assertThat(nextReport()).isEmpty();
  }

  @Test
  void unusedPathsStayInTheReportWhileTheyHaveFiles() {
    node.runtime.hostPaths.put("/stored", FILES);
    node.agent.inspectHostPaths(new HostPathRequest(List.of("/a", "/b"), List.of("/stored")));
    node.runtime.hostPaths.put("/a", FILES);

    node.agent.inspectHostPaths(new HostPathRequest(List.of(), List.of()));
    assertThat(nextReport()).contains(Map.of("/a", FILES, "/stored", FILES));

    node.runtime.hostPaths.clear();
    assertThat(nextReport()).contains(Map.of());
  }
}
