package dev.skep.server.leader.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.api.fuzz.FuzzTarget;
import dev.skep.server.leader.volume.VolumeException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Fuzzes the output of restic, which the managers read from workers. */
class ResticOutputFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    return List.of(
        """
        [{"short_id":"4f2a9c1e","time":"2026-01-01T02:30:00Z","hostname":"skep-a","paths":["/volumes/db"],"tags":["incomplete"]}]
        """
            .getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public boolean check(byte[] input) {
    String text = new String(input, StandardCharsets.UTF_8);
    assertThat(ResticOutput.describeFailure(new ContainerRunner.Exit(1, "", text), List.of()))
        .doesNotContain("\n", "\033");
    try {
      assertThat(ResticOutput.listing(text).toString()).doesNotContain("\n", "\033");
      return true;
    } catch (VolumeException e) {
      return false;
    }
  }
}
