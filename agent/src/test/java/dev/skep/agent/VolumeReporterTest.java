package dev.skep.agent;

import static dev.skep.agent.Tasks.fullAssignment;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.wire.agent.SessionMessage.VolumeReport;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VolumeReporterTest {
  private final SimulatedNode node = new SimulatedNode();

  private static Mount volume(String name, String target) {
    return Mount.of(Mount.Type.VOLUME, name, target, false);
  }

  @Test
  void reportsANewVolumeOnceAndWithoutDelay() {
    assertThat(node.agent.pollVolumeReport()).contains(new VolumeReport(VolumeInventory.EMPTY));
    List<Mount> mounts =
        List.of(
            volume("data-{{.Task.Slot}}", "/data"),
            volume("", "/anonymous"),
            volume("shared", "/shared").withVolumeOptions(Map.of("type", "nfs")));

    node.agent.assign(fullAssignment(Tasks.task(1, container -> container.mounts(mounts))));

    VolumeInventory expected = VolumeInventory.of(List.of("data-1"), List.of("shared"));
    assertThat(node.agent.pollVolumeReport()).contains(new VolumeReport(expected));
    assertThat(node.agent.pollVolumeReport()).isEmpty();
    assertThat(node.agent.describe().volumes()).isEqualTo(expected);
  }

  @Test
  void repeatsTheReportInANewSession() {
    node.agent.pollVolumeReport();

    node.agent.onSessionStart();

    assertThat(node.agent.pollVolumeReport()).isPresent();
  }

  @Test
  void reportsNoInventoryUntilTheEngineHasResponded() {
    node.runtime.setOutage(true);
    node.replaceAgent(AssignmentCache.none());
    node.agent.onSessionStart();
    assertThat(node.agent.describe().volumes()).isNull();
    assertThat(node.agent.pollVolumeReport()).isEmpty();

    node.runtime.setOutage(false);
    node.advance(Agent.Settings.defaults().resyncInterval());

    assertThat(node.agent.pollVolumeReport()).isPresent();
  }
}
