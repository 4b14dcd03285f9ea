package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.api.Id;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LabelsTest {
  private static final AssignedTask TASK =
      Tasks.task(
          1,
          container ->
              container
                  .stopGracePeriod(Duration.ofMillis(1500))
                  .labels(Map.of("mine", "yes", "com.docker.swarm.task.id", "forged")));
  private static final Map<String, String> LABELS = Labels.of(TASK, Tasks.NODE);

  @Test
  void labelsIdentifyTaskAndGracePeriod() {
    assertThat(Labels.findOwner(TASK.name(), LABELS, Tasks.NODE))
        .contains(ContainerHandle.of(TASK));
  }

  @Test
  void userLabelsAreKeptButCannotOverrideSystemLabels() {
    assertThat(LABELS)
        .containsEntry("mine", "yes")
        .containsEntry("com.docker.swarm.task.id", TASK.id().toString());
  }

  @Test
  void findsNoOwnerUnlessNodeNameAndLabelsAllMatch() {
    Map<String, String> malformed = new HashMap<>(LABELS);
    malformed.put("com.docker.swarm.task.id", "x");

    assertThat(Labels.findOwner(TASK.name(), LABELS, new Id(8, 8))).isEmpty();
    assertThat(Labels.findOwner("copy", LABELS, Tasks.NODE)).isEmpty();
    assertThat(Labels.findOwner(TASK.name(), malformed, Tasks.NODE)).isEmpty();
    assertThat(Labels.findOwner(TASK.name(), Map.of(), Tasks.NODE)).isEmpty();
  }
}
