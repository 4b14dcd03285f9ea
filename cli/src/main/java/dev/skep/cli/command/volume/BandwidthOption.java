package dev.skep.cli.command.volume;

import dev.skep.cli.command.base.CliException;
import dev.skep.manifests.values.ByteSize;
import dev.skep.manifests.values.InvalidValueException;
import picocli.CommandLine.Option;

/** The bandwidth option of the commands that move volumes. */
public final class BandwidthOption {
  @Option(
      names = "--bwlimit",
      paramLabel = "SIZE",
      description =
          "Copy at most this much per second while the tasks run, such as 50m (default: no limit)")
  private String bandwidthLimit = "0";

  /**
   * Returns the limit, or 0 for none.
   *
   * @throws CliException if the value is not a size
   */
  public long bytesPerSecond() {
    try {
      return ByteSize.parse(bandwidthLimit);
    } catch (InvalidValueException e) {
      throw CliException.usage("invalid value for --bwlimit: " + e.getMessage());
    }
  }
}
