package dev.skep.cli.command.base;

import dev.skep.api.wire.rest.ClusterVersionView;
import dev.skep.cli.client.DaemonClient;

/** Checks the feature level before a request whose new fields an older manager would ignore. */
public final class FeatureLevels {
  private FeatureLevels() {}

  /** Throws {@link CliException} if the cluster has not reached the level that an option needs. */
  public static void require(DaemonClient daemon, int level, String option) {
    if (daemon.get("/cluster/version?fresh=true", ClusterVersionView.class).featureLevel()
        < level) {
      throw CliException.failed(
          "%s requires feature level %d; upgrade all nodes, and run 'skep cluster finalize'"
              .formatted(option, level));
    }
  }
}
