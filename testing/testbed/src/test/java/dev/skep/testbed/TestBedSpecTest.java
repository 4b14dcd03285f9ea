package dev.skep.testbed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.testbed.process.TestBedException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class TestBedSpecTest {
  @Test
  void roundTripsThroughString() {
    TestBedSpec spec = new TestBedSpec(5, Engines.MIXED, true, false, 32, true);
    assertThat(TestBedSpec.parse(spec.serialize())).isEqualTo(spec);
  }

  @Test
  void rejectsHostCountOutOfRange() {
    assertThatThrownBy(() -> new TestBedSpec(0, Engines.INSTALLED, true, true, 0, false))
        .hasMessage("the number of hosts must be between 1 and 200, not 0");
    assertThatThrownBy(() -> new TestBedSpec(201, Engines.INSTALLED, true, true, 0, false))
        .isInstanceOf(TestBedException.class);
  }

  @Test
  void rejectsDirectoryTooLongForSocketPaths() {
    assertThatThrownBy(() -> new TestBedDirectory(Path.of("/tmp/" + "long".repeat(20))))
        .hasMessageContaining("use a shorter path");
  }

  @Test
  void rejectsDirectoryHiddenFromHosts() {
    assertThatThrownBy(() -> new TestBedDirectory(Path.of("/run/bed")))
        .hasMessageContaining("use a different location");
  }
}
