package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EngineRulesMarkerTest {
  private static final HostFirewall EMPTY = new HostFirewall(List.of(), Set.of(), false);
  private static final HostFirewall WITH_RULES = new HostFirewall(List.of(), Set.of(), true);

  @Test
  void reportsLostRulesAcrossRestartsUntilTheyAreRestoredOrNoLongerExpected(@TempDir Path directory)
      throws IOException {
    Path file = directory.resolve("networks/marker");
    assertThat(new EngineRulesMarker(file).check(EMPTY)).isEmpty();
    assertThat(new EngineRulesMarker(file).check(WITH_RULES)).isEmpty();

    EngineRulesMarker restarted = new EngineRulesMarker(file);
    assertThat(restarted.check(EMPTY)).isPresent();
    assertThat(restarted.check(WITH_RULES)).isEmpty();

    Files.delete(file);
    assertThat(restarted.check(EMPTY)).isEmpty();
  }
}
