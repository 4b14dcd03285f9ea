package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VolumeListingTest {
  private static final String VOLUMES =
      """
      [{"Name": "plain", "Driver": "local", "Labels": null, "Options": null},
       {"Name": "copied", "Driver": "local", "Labels": {"dev.skep.volume-copy": "1"}},
       {"Name": "partial", "Driver": "local", "Labels": {"dev.skep.volume-copy": "2"}},
       {"Name": "skep-incomplete-2", "Driver": "local"},
       {"Name": "%s", "Driver": "local"}]
      """
          .formatted("0a".repeat(32));

  @ParameterizedTest
  @ValueSource(strings = {"{\"Volumes\": %s}", "{\"VolumeUsage\": {\"Items\": %s}}"})
  void omitsAnonymousVolumesAndRecognizesIncompleteCopies(String response) throws IOException {
    VolumeListing listing =
        EngineModel.MAPPER.readValue(response.formatted(VOLUMES), VolumeListing.class);

    assertThat(listing.named())
        .extracting(volume -> volume.name() + " " + listing.incomplete().contains(volume.name()))
        .containsExactly("plain false", "copied false", "partial true");
  }
}
