package dev.skep.server.ops.containers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ContainerProcessTest {
  private static final String REMAINING_FIELDS =
      " 1 70 70 34816 71 4194304 95 0 0 0 0 0 0 0 20 0 1 0 123456 1658880 187";

  @Test
  void parsesStatLineRegardlessOfProcessName() {
    assertThat(ContainerProcess.parse("70 (sh) S" + REMAINING_FIELDS + "\n"))
        .contains(new ContainerProcess(70, 70, 71, 123_456));
    assertThat(ContainerProcess.parse("70 (a) Z (b c) S" + REMAINING_FIELDS + "\n"))
        .contains(new ContainerProcess(70, 70, 71, 123_456));
  }

  @Test
  void returnsEmptyForExitedProcess() {
    assertThat(ContainerProcess.parse("70 (sh) Z" + REMAINING_FIELDS)).isEmpty();
    assertThat(ContainerProcess.parse("")).isEmpty();
  }
}
