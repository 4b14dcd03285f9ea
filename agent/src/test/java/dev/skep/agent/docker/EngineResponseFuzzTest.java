package dev.skep.agent.docker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import java.io.IOException;
import java.util.List;

/** Fuzzes the volume listings and errors that a manager reads from a worker's Docker Engine. */
class EngineResponseFuzzTest implements FuzzTarget {
  private static final String VOLUMES =
      """
      [{"Name": "a", "Driver": "local", "Labels": {"dev.skep.volume-copy": "1"},
        "Options": {"type": "nfs", "o": "addr=h"}, "UsageData": {"Size": 1}},
       {"Name": "skep-incomplete-1", "Driver": "local", "Labels": null}]
      """;

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.utf8(
        "{\"Volumes\": " + VOLUMES + "}",
        "{\"VolumeUsage\": {\"Items\": " + VOLUMES + "}}",
        "{\"message\": \"cannot mount: user=a,password=b\"}");
  }

  @Override
  public boolean check(byte[] input) {
    assertThat(new EngineApiException(400, new String(input, UTF_8)).getMessage()).isNotNull();
    VolumeListing listing;
    try {
      listing = EngineModel.MAPPER.readValue(input, VolumeListing.class);
    } catch (IOException e) {
      return false;
    }
    // EngineExchange rejects a null body.
    if (listing == null) {
      return false;
    }
    assertThat(DockerVolumeStore.sizesOf(listing)).hasSizeLessThanOrEqualTo(listing.named().size());
    return true;
  }
}
