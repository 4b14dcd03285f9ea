package dev.skep.cli.command.base;

import dev.skep.cli.client.DaemonClient;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The option that names the volumes whose data a change may abandon, which force never allows. */
public final class AbandonVolumeOption {
  @Option(
      names = "--abandon-volume",
      paramLabel = "NAME",
      description =
          "Make the change even if services lose the data of this volume (can be repeated)")
  private List<String> volumes = new ArrayList<>();

  /** Returns the names of the volumes. */
  public List<String> volumes() {
    return List.copyOf(volumes);
  }

  /** Returns an API path with a query parameter for each volume. */
  public String addTo(String path) {
    StringBuilder result = new StringBuilder(path);
    for (String volume : volumes) {
      result
          .append(result.indexOf("?") < 0 ? '?' : '&')
          .append("abandonVolume=")
          .append(DaemonClient.encode(volume));
    }
    return result.toString();
  }
}
