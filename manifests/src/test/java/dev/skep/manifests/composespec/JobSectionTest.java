package dev.skep.manifests.composespec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.manifests.TestManifests;
import org.junit.jupiter.api.Test;

class JobSectionTest {
  @Test
  void variablesAreInterpolatedAsInServices() {
    String file =
        """
        jobs:
          report:
            image: report:${TAG:-2}
            command: [echo, $$HOME]
            read_only: ${READ_ONLY:-true}
            triggers: {schedule: "${SCHEDULE:-0 3 * * *}"}
            x-skep: {retries: "${RETRIES:-1}"}
        """;

    ContainerSpec container =
        TestManifests.stack(TestManifests.read(file)).services().getFirst().task().container();

    assertThat(container.image()).isEqualTo("report:2");
    assertThat(container.args()).containsExactly("echo", "$HOME");
    assertThat(container.readOnly()).isTrue();
  }
}
