package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HostProgramsTest {
  @Test
  void missingRsyncIsReportedWithTheRemedy() {
    assertThatThrownBy(() -> new HostPrograms(List.of()))
        .hasMessageContainingAll("rsync is not installed", "'apt-get install rsync'");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"rsync  version 3.1.3  protocol version 31", "version 3.2.7\nno ACLs, xattrs", ""})
  void unusableRsyncIsRejected(String output) {
    assertThatThrownBy(() -> HostPrograms.checkRsync(output))
        .hasMessageContaining("install rsync 3.2.3 or later");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rsync  version v3.2.3  protocol version 31", "rsync  version 3.10.0"})
  void newerRsyncIsAccepted(String output) throws IOException {
    HostPrograms.checkRsync(output);
  }
}
