package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.files.VolumeFill;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VolumeFillerTest {
  @TempDir private Path root;

  @ParameterizedTest
  @CsvSource({
    "interrupted fill,                     data,  '', false, true",
    "emptied by a task or a restore,       data,  '', true,  false",
    "copy from a failover or a restore,    data,  c1, false, false",
    "renamed after a failover,             other, '', false, false",
    "created by a user,                    '',    '', false, false"
  })
  void emptyVolumeIsPendingOnlyUntilItsFirstFill(
      String description, String createdAs, String copy, boolean filled, boolean pending)
      throws IOException {
    Path data = Files.createDirectories(root.resolve("data/_data"));
    if (filled) {
      new VolumeFill(data).markComplete();
    }
    Map<String, String> labels =
        Map.of("dev.skep.volume-fill", createdAs, VolumeListing.COPY_LABEL, copy);
    var volume = new VolumeListing.Entry("data", "local", data.toString(), labels, Map.of(), null);

    assertThat(VolumeFiller.isPending(volume)).as(description).isEqualTo(pending);
  }
}
