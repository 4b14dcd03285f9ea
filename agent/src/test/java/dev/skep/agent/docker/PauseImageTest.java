package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.RuntimeFailure;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PauseImageTest {
  @ParameterizedTest
  @CsvSource({"amd64, 62, 9", "arm64, 183, 28"})
  void programIsOneSegmentThatEndsWithItsCode(String architecture, short machine, int codeSize)
      throws RuntimeFailure {
    ByteBuffer file =
        ByteBuffer.wrap(PauseImage.program(architecture)).order(ByteOrder.LITTLE_ENDIAN);

    long entry = file.getLong(24);
    long segmentAddress = file.getLong(80);
    long segmentSize = file.getLong(96);
    assertThat(file.getShort(18)).isEqualTo(machine);
    assertThat(segmentSize).isEqualTo(file.capacity());
    assertThat(entry).isEqualTo(segmentAddress + segmentSize - codeSize);
    assertThat(entry % 4).as("alignment").isZero();
  }

  @Test
  void otherArchitecturesAreRejected() {
    assertThatThrownBy(() -> PauseImage.archive("s390x")).hasMessageContaining("s390x");
  }
}
