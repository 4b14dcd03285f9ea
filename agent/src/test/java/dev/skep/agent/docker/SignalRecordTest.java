package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.command.InspectContainerResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the cases that a real engine cannot produce on demand. */
class SignalRecordTest {
  @TempDir private Path containers;

  private static boolean exists(String hostnamePath) {
    return SignalRecord.exists(
        EngineModel.MAPPER.convertValue(
            Map.of("Id", "task", "HostnamePath", hostnamePath), InspectContainerResponse.class));
  }

  @Test
  void containerThatSharesANetworkHasItsOwnRecord() throws IOException {
    Path config = Files.createDirectory(containers.resolve("task")).resolve("config.v2.json");
    String hostname = containers.resolve("pause/hostname").toString();

    Files.writeString(config, "{\"HasBeenManuallyStopped\": false}");
    assertThat(exists(hostname)).isFalse();
    Files.writeString(config, "{\"HasBeenManuallyStopped\": true}");
    assertThat(exists(hostname)).isTrue();
  }

  @Test
  void containerWithoutAReadableRecordMayHaveBeenSignaled() throws IOException {
    String hostname = containers.resolve("task/hostname").toString();
    assertThat(exists(hostname)).as("pruned or not visible").isTrue();

    Path config = Files.createDirectory(containers.resolve("task")).resolve("config.v2.json");
    Files.writeString(config, "{\"ID\": \"task\"}");
    assertThat(exists(hostname)).as("without the field").isTrue();
    Files.writeString(config, "version = 3");
    assertThat(exists(hostname)).as("in another format").isTrue();
  }

  @Test
  void containerThatHasNotStartedHasNoRecord() {
    assertThat(exists("")).isFalse();
  }
}
